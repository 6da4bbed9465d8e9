// Checks that each origin accepts a connection, with TLS if its URL has https: at a start, and when a client has got an
// error in place of the origin's response. It sends no request, since an origin may count or refuse them. A Worker gets
// little detail about a failure; here the system gives the cause. It never stops a start: an origin may come up later.

import { connect } from "node:net";
import { connect as connectTls } from "node:tls";
import type { Config } from "../../../config/schema/schema.ts";
import { connectionError } from "../../site/connection-errors.ts";
import { type OriginAddress, originAddress } from "../../site/origin-address.node.ts";

/** The timeout for a test connection to an origin. Clients would give up after this long too. */
const ORIGIN_CHECK_MILLIS = 3_000;
/**
 * The minimum interval between checks of the origins while clients get errors. The user sees at most two notices a
 * minute for each origin.
 */
const ORIGIN_RECHECK_MILLIS = 30_000;

/** Returns a message for each origin that cannot be reached. */
export async function checkOrigins(origins: Config["origins"]): Promise<readonly string[]> {
  const errors = await Promise.all(
    Object.entries(origins).map(async ([name, { url, host }]) => {
      const error = await whyUnreachable(originAddress({ url, host }));
      return error === undefined ? [] : [`the origin "${name}" (${url}) cannot be reached: ${error}`];
    }),
  );
  return errors.flat();
}

/**
 * Returns a function to call with the outcome of every request. After a gateway's error (502 to 504) it checks the
 * origins, at most once in `ORIGIN_RECHECK_MILLIS`, and reports those that cannot be reached.
 */
export function recheckOrigins(
  origins: Config["origins"],
  report: (text: string) => void,
): (outcome: { readonly kind: string; readonly status?: number }) => void {
  let nextAt = 0;
  return ({ status = 0 }) => {
    if (status < 502 || status > 504 || performance.now() < nextAt) return;
    nextAt = performance.now() + ORIGIN_RECHECK_MILLIS;
    void checkOrigins(origins).then((errors) => errors.forEach(report));
  };
}

function whyUnreachable({ host, port, tls }: OriginAddress): Promise<string | undefined> {
  const isSecure = tls !== undefined;
  return new Promise((resolve) => {
    const socket = isSecure ? connectTls({ host, port, ...tls }) : connect({ host, port });
    const finish = (error?: string): void => {
      clearTimeout(late);
      socket.destroy();
      resolve(error);
    };
    const late = setTimeout(() => finish("it did not accept the connection in time"), ORIGIN_CHECK_MILLIS);
    socket.on(isSecure ? "secureConnect" : "connect", () => finish());
    socket.on("error", (error: NodeJS.ErrnoException) => {
      const { clause, advice } = connectionError(error.code ?? "", error.message);
      finish(advice === undefined ? clause : `${clause}. ${advice}`);
    });
  });
}
