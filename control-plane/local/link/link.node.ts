// A link: the emulated way from one place to another, as a TCP forwarder that delays bytes in both directions. It can
// be cut, slowed down and healed. It never inspects the bytes. It limits its connections, and the bytes in flight in
// each direction. A cut is silent (bytes stay in flight, like lost packets that are retransmitted) or resets the
// connections. A link to an https origin adds TLS, because the runtime cannot connect to one name and request another.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import type { Readable } from "node:stream";
import { connect as connectTls } from "node:tls";
import { type Millis, millis } from "../../../config/runtime/units.ts";
import { connectionError } from "../../site/connection-errors.ts";
import type { OriginAddress } from "../../site/origin-address.node.ts";
import { DelayStream } from "./delay-stream.node.ts";
import { readOnAfterFailedWrite } from "./early-response.node.ts";

/** The connection limit of one link. It is far more than workerd opens, so only a bug would reach it. */
const LINK_CONNECTIONS = 4_096;
/** How long a link waits for an origin's TLS handshake: less than the default wait for a response. */
const LINK_HANDSHAKE_MILLIS = 15_000;

/** How a link fails: `silent` delivers nothing, `reset` resets every connection at once. */
export type Cut = "silent" | "reset";

/** The extra delay and packet loss of a degraded link. */
export interface Impairment {
  /** Added to the delay in each direction. */
  readonly delay: Millis;
  /** The share of chunks that are lost and sent again, 0 to 1. */
  readonly loss: number;
}

export interface LinkOptions extends OriginAddress {
  /** The delay in each direction. It does not apply to the port from `listen("short")`. */
  readonly oneWay: Millis;
  /**
   * Whether a refused connection gets a 521 response instead of a reset. Failover must know that the origin has not
   * received the request.
   */
  readonly reportsRefusal?: boolean;
}

/** Observes the bytes that a new connection's client sends, before TLS is added. */
export type Tap = (sent: Readable) => void;

interface Connection {
  readonly near: Socket;
  readonly oneWay: Millis;
  /** The connection to the link's target; absent until it is opened. A cut link opens it only once healed. */
  far?: Socket;
  readonly outward: DelayStream;
  readonly homeward: DelayStream;
}

/** Responds with the status by which the platform reports a failed connection (origin/failure.ts). */
function reportFailure({ near }: Connection, status: number): void {
  const response = `HTTP/1.1 ${status} No Connection\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`;
  // Wait for the request first: the runtime would treat an earlier response as a lost connection.
  near.once("data", () => near.end(response)).once("end", () => near.end());
}

/** An emulated network path from one place to another. Responses return over the same connections. */
export class Link {
  tap: Tap | undefined;
  #options: LinkOptions;
  readonly #servers: Server[] = [];
  readonly #connections = new Set<Connection>();
  #cut: Cut | undefined;
  #impairment: Impairment | undefined;

  constructor(options: LinkOptions) {
    this.#options = options;
  }

  /**
   * Starts listening on 127.0.0.1, and returns the port. With `short`, the port adds no delay for distance, but faults
   * still apply. Emulated data centres use it, and add their own delay.
   */
  async listen(way: "whole" | "short" = "whole"): Promise<number> {
    const oneWay = way === "whole" ? this.#options.oneWay : millis(0);
    // `allowHalfOpen`, because bytes that one side sent before closing must still arrive.
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (near) => this.#accept(near, oneWay));
    server.maxConnections = LINK_CONNECTIONS;
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  }

  /** Sends new connections to another target, at the same distance. */
  leadTo(target: Omit<LinkOptions, "oneWay">): void {
    this.#options = { ...target, oneWay: this.#options.oneWay };
  }

  /** Cuts the link. Cutting again changes how it is cut. */
  cut(how: Cut = "silent"): void {
    this.#cut = how;
    for (const connection of this.#connections) {
      if (how === "reset") this.#reset(connection);
      else {
        connection.outward.hold();
        connection.homeward.hold();
      }
    }
  }

  /** Makes the link slower or lossy, for open connections as well. */
  impair(impairment: Impairment | undefined): void {
    this.#impairment = impairment;
    for (const connection of this.#connections) this.#impair(connection);
  }

  /** Heals the link: bytes in flight arrive, pending connections are made, and it is as fast as before. */
  heal(): void {
    this.#cut = undefined;
    this.impair(undefined);
    for (const connection of this.#connections) {
      connection.outward.release();
      connection.homeward.release();
      if (connection.far === undefined) this.#callFarEnd(connection);
    }
  }

  get state(): "whole" | "impaired" | Cut {
    return this.#cut ?? (this.#impairment === undefined ? "whole" : "impaired");
  }

  get connections(): number {
    return this.#connections.size;
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) this.#reset(connection);
    await Promise.all(this.#servers.splice(0).map((server) => once(server.close(), "close")));
  }

  #accept(near: Socket, oneWay: Millis): void {
    if (this.#cut === "reset") {
      near.resetAndDestroy();
      return;
    }
    const connection: Connection = {
      near,
      oneWay,
      outward: new DelayStream(oneWay),
      homeward: new DelayStream(oneWay),
    };
    this.#connections.add(connection);
    if (this.#impairment !== undefined) this.#impair(connection);
    this.#watch(connection, near);
    if (this.#cut === undefined) this.#callFarEnd(connection);
    else {
      connection.outward.hold();
      connection.homeward.hold();
    }
  }

  #impair({ oneWay, outward, homeward }: Connection): void {
    const { delay = 0, loss = 0 } = this.#impairment ?? {};
    for (const way of [outward, homeward]) way.impair(millis(oneWay + delay), loss);
  }

  #callFarEnd(connection: Connection): void {
    const { host, port, tls } = this.#options;
    const far = connect({ host, port, allowHalfOpen: true, noDelay: true });
    connection.far = far;
    if (tls === undefined && this.#options.reportsRefusal) {
      const report = ({ code }: NodeJS.ErrnoException): void =>
        code === "ECONNREFUSED" ? reportFailure(connection, 521) : this.#reset(connection);
      far.on("error", report).once("connect", () => this.#join(connection, far.off("error", report)));
      return;
    }
    if (tls === undefined) {
      this.#join(connection, far);
      return;
    }
    const secure = connectTls({ ...tls, host, socket: far });
    const report = ({ code = "", message }: NodeJS.ErrnoException): void => {
      const { kind } = connectionError(code, message);
      const unreachable = code === "ENOTFOUND" ? 530 : code === "ECONNREFUSED" ? 521 : 523;
      const status = secure.authorizationError ? 526 : kind === "tls" ? 525 : unreachable;
      reportFailure(connection, status);
    };
    secure.setTimeout(LINK_HANDSHAKE_MILLIS, () => secure.destroy(new Error("no handshake in time")));
    secure.on("error", report).once("secureConnect", () => {
      this.#join(connection, secure.off("error", report).setTimeout(0));
    });
  }

  #join(connection: Connection, far: Socket): void {
    let isBroken = false;
    // A reset is passed on only after the bytes that preceded it, which may be an early response to an upload.
    const onBroken = (): void => {
      if (isBroken) return;
      isBroken = true;
      if (far.bytesRead === 0 || connection.homeward.writableEnded) this.#reset(connection);
      else connection.homeward.end();
    };
    this.#watch(connection, readOnAfterFailedWrite(far), onBroken);
    connection.near.pipe(connection.outward);
    this.tap?.(connection.near);
    connection.outward.pipe(far, { end: false });
    // A caller that closes has given up: workerd never closes one direction only. The far end is reset, because
    // workerd, as a server, would treat a close as the end of the request and continue the work.
    connection.outward.on("end", () => this.#reset(connection));
    far.pipe(connection.homeward).pipe(connection.near, { end: false });
    connection.homeward.on("end", () => {
      if (isBroken) connection.near.write("", () => this.#reset(connection));
      else connection.near.end();
    });
  }

  /**
   * Watches `end`, one of a connection's two sockets. Calls `onBroken` if that socket fails, and forgets the connection
   * once both have closed. `pipe` does neither.
   */
  #watch(connection: Connection, end: Socket, onBroken = () => this.#reset(connection)): void {
    end.on("error", onBroken);
    end.on("close", () => {
      const { near, far } = connection;
      if (!end.readableEnded || far === undefined) onBroken();
      else if (near.closed && far.closed) this.#connections.delete(connection);
    });
  }

  #reset(connection: Connection): void {
    // A reset, not a plain close: workerd notices only the former while it waits for a response.
    connection.near.resetAndDestroy();
    connection.far?.resetAndDestroy();
    connection.outward.destroy();
    connection.homeward.destroy();
    this.#connections.delete(connection);
  }
}
