// Origins whose names differ from the site's, in a running CDN: over TLS, with a fixed `host`, and at an IPv6 address.

import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer } from "node:https";
import type { AddressInfo } from "node:net";
import { networkInterfaces } from "node:os";
import { getCACertificates, setDefaultCACertificates, type TLSSocket } from "node:tls";
import { WebSocket } from "undici";
import { afterAll, beforeAll, expect, test } from "vitest";
import { siteFetcherOf } from "../../control-plane/init/look.node.ts";
import { echoWebSocket } from "../../origin/example/websocket.node.ts";
import { EXPIRED_CERTIFICATE, TEST_AUTHORITY, TEST_KEY, VALID_CERTIFICATE } from "../fixtures/certificates.ts";
import { cacheStatusOf, HIT, type Running, startCdn } from "../fixtures/cluster.node.ts";

const HOST = "inner.invalid";
const LARGE = 3_000_000;
const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));

/** Both kinds of checks that frameworks make. */
const isSameOrigin = ({ headers }: IncomingMessage): boolean =>
  headers.origin === `https://${headers.host}` &&
  headers.origin === `${headers["x-forwarded-proto"]}://${headers["x-forwarded-host"]}`;

const site: RequestListener = (request, response) => {
  const { method, url, headers, socket } = request;
  const location = `https://${headers.host}/next`;
  if (method === "POST")
    response.writeHead(isSameOrigin(request) ? 303 : 403, { location, "set-cookie": `a=1; Domain=${HOST}` }).end();
  else if (url === "/moved") response.writeHead(301, { location, "cache-control": "max-age=600" }).end();
  else if (url === "/closing") socket.end(`HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${"x".repeat(LARGE)}`);
  else if (url === "/broken") socket.destroy();
  else response.end(`${headers.host} ${(socket as TLSSocket).servername}`);
};

const servers: Server[] = [];
async function portOf(server: Server, address = "127.0.0.1"): Promise<number> {
  servers.push(server.listen(0, address));
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

const authorities = getCACertificates();
let cdn: Running;
let url: string;
beforeAll(async () => {
  setDefaultCACertificates([TEST_AUTHORITY]);
  const secure = (cert: string): Server => createSecureServer({ key: TEST_KEY, cert }, site);
  const valid = secure(VALID_CERTIFICATE).on("upgrade", (request, socket, head) =>
    isSameOrigin(request) ? echoWebSocket(request, socket, head) : socket.end("HTTP/1.1 403 Forbidden\r\n\r\n"),
  );
  url = `https://127.0.0.1:${await portOf(valid)}`;
  const others = {
    expired: { url: `https://127.0.0.1:${await portOf(secure(EXPIRED_CERTIFICATE))}` },
    plain: { url: `https://127.0.0.1:${await portOf(createServer(site))}` },
    ...(hasIpv6 && {
      six: { url: `http://[::1]:${await portOf(createServer(site), "::1")}` },
      // The certificate is not for this address.
      misnamed: { url: `https://[::1]:${await portOf(secure(VALID_CERTIFICATE), "::1")}`, host: HOST },
      named: { url: `https://[::1]:${await portOf(secure(VALID_CERTIFICATE), "::1")}`, host: "localhost" },
    }),
  };
  const routes = Object.keys(others).map((name) => ({ name, origin: name, match: { paths: [`/${name}`] } }));
  cdn = await startCdn({
    input: {
      origins: { site: { url, host: HOST }, ...others },
      regions: { weur: {} },
      routes: [...routes, { name: "all", origin: "site", websocket: true }],
    },
  });
});
afterAll(async () => {
  await cdn?.end();
  for (const server of servers) server.close().closeAllConnections();
  setDefaultCACertificates(authorities);
});

test("an HTTPS origin is contacted at its url with its host as the name, by the CDN, the direct door and init", async () => {
  expect((await cdn.visit("/")).text).toBe(`${HOST} ${HOST}`);
  expect((await cdn.request(cdn.cluster.addresses.direct)).text).toBe(`${HOST} ${HOST}`);
  expect((await cdn.request(cdn.cluster.addresses.direct, { method: "PUT", body: "a" })).text).toBe(`${HOST} ${HOST}`);
  expect((await siteFetcherOf(url, new AbortController().signal)("/", { host: HOST })).status).toBe(200);
});

test("a body that ends with its TLS connection arrives whole, and a broken connection is an error", async () => {
  expect((await cdn.visit("/closing")).text.length).toBe(LARGE);
  expect((await cdn.visit("/broken")).status).toBe(502);
});

test("a failure of TLS is named, with a remedy", async () => {
  const { status, headers, text } = await cdn.visit("/expired");
  expect([status, headers["proxy-status"]]).toEqual([502, expect.stringContaining("tls_certificate_error")]);
  expect(text).toContain("NODE_EXTRA_CA_CERTS");
  expect((await cdn.visit("/plain")).headers["proxy-status"]).toContain("tls_protocol_error");
});

// Some containers have no IPv6.
test.skipIf(!hasIpv6)(
  "an origin may have an IPv6 address, and a certificate for its host but not for another",
  async () => {
    expect((await cdn.visit("/six")).status).toBe(200);
    expect((await cdn.visit("/named")).status).toBe(200);
    expect((await cdn.visit("/misnamed")).headers["proxy-status"]).toContain("tls_certificate_error");
  },
);

test("a stored redirect keeps each client on the name that it used", async () => {
  const host = `localhost:${new URL(cdn.cluster.frontDoor).port}`;
  expect((await cdn.prime("/moved", undefined, { headers: { host } })).headers.location).toBe(`http://${host}/next`);
  const second = await cdn.visit("/moved");
  expect(cacheStatusOf(second)).toMatch(HIT);
  expect(second.headers.location).toBe(`${cdn.cluster.frontDoor}/next`);
});

test("a form passes the origin's check only if it comes from the site", async () => {
  const post = (origin: string) => cdn.visit("/form", undefined, { method: "POST", body: "a", headers: { origin } });
  const headers = { location: `${cdn.cluster.frontDoor}/next`, "set-cookie": "a=1" };
  expect(await post(cdn.cluster.frontDoor)).toMatchObject({ status: 303, headers });
  expect((await post("http://other.test")).status).toBe(403);
});

test("a WebSocket passes the origin's check only if it comes from the site", async () => {
  const open = async (origin: string): Promise<string> => {
    const socket = new WebSocket(`${cdn.cluster.frontDoor}/ws`, { headers: { origin } });
    const { type } = await new Promise<{ type: string }>((resolve) => {
      socket.addEventListener("open", resolve);
      socket.addEventListener("error", resolve);
    });
    socket.close();
    return type;
  };
  expect([await open(cdn.cluster.frontDoor), await open("http://other.test")]).toEqual(["open", "error"]);
});
