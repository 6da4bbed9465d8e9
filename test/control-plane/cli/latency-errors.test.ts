// `meridian latency` at addresses that cannot be measured: each kind of failure has its own message and exit code, and
// none prints a table.

import http, { type RequestListener } from "node:http";
import https from "node:https";
import { createServer as createTcpServer, type Server } from "node:net";
import tls from "node:tls";
import { afterEach, beforeEach, expect, it } from "vitest";
import { register } from "../../../control-plane/cli/commands/latency.node.ts";
import { measureNewConnections } from "../../../control-plane/latency/new-connection.node.ts";
import { EXPIRED_CERTIFICATE, TEST_AUTHORITY, TEST_KEY, VALID_CERTIFICATE } from "../../fixtures/certificates.ts";
import { closedPort } from "../../fixtures/free-ports.node.ts";
import { serve } from "../../fixtures/scoped.node.ts";
import { runCommand } from "./run-command.ts";

const authorities = tls.getCACertificates("default");
beforeEach(() => tls.setDefaultCACertificates([TEST_AUTHORITY]));
afterEach(() => {
  tls.setDefaultCACertificates(authorities);
});

const listen = async (server: Server): Promise<number> => (await serve(server)).port;
const page: RequestListener = (_request, response) => response.end("a page");
const listenWithStatus = (status: number, headers: Record<string, string> = {}): Promise<number> =>
  listen(http.createServer((_request, response) => response.writeHead(status, headers).end()));
const secure = (cert: string): Promise<number> => listen(https.createServer({ key: TEST_KEY, cert }, page));
const latency = (url: string) => runCommand(register, ["latency", "--samples", "1", "--json", "--url", url]);

it.each<[string, string, number, string, () => Promise<string>]>([
  [
    "nothing listens",
    "unreachable",
    5,
    "nothing listens there. Is Meridian running?",
    async () => `http://127.0.0.1:${await closedPort()}`,
  ],
  [
    "every connection is closed",
    "unreachable",
    5,
    "it closed the connection",
    async () => `http://127.0.0.1:${await listen(createTcpServer((socket) => socket.destroy()))}`,
  ],
  [
    "the port has no TLS",
    "tls",
    6,
    "write http:// instead of https://",
    async () => `https://127.0.0.1:${await listenWithStatus(200)}`,
  ],
  [
    "the certificate has expired",
    "certificate",
    7,
    "its certificate has expired",
    async () => `https://127.0.0.1:${await secure(EXPIRED_CERTIFICATE)}`,
  ],
  [
    "the certificate's issuer is unknown",
    "certificate",
    7,
    "its certificate's issuer is unknown",
    async () => {
      tls.setDefaultCACertificates([]);
      return `https://127.0.0.1:${await secure(VALID_CERTIFICATE)}`;
    },
  ],
  [
    "it only redirects",
    "redirects",
    8,
    "Measure its target: --url https://www.example/de/",
    async () => `http://127.0.0.1:${await listenWithStatus(301, { location: "https://www.example/de/" })}`,
  ],
  [
    "it redirects to itself",
    "redirects",
    8,
    "redirects to itself (302)",
    async () => `http://127.0.0.1:${await listenWithStatus(302, { location: "/" })}`,
  ],
  [
    "another protocol responds",
    "not-http",
    1,
    "its response is not HTTP",
    async () => `http://127.0.0.1:${await listen(createTcpServer((socket) => socket.end("SSH-2.0-x\r\n")))}`,
  ],
  [
    "the page does not exist",
    "status",
    1,
    "responds with status 404, so there is nothing to measure. Measure a page that exists",
    async () => `http://127.0.0.1:${await listenWithStatus(404)}`,
  ],
  [
    "it is down behind a proxy",
    "status",
    1,
    "responds with status 503",
    async () => `http://127.0.0.1:${await listenWithStatus(503)}`,
  ],
])("if %s, the code is %s and the exit code %i", async (_name, code, exit, words, start) => {
  const run = await latency(await start());
  expect(run).toMatchObject({ exit, err: expect.stringContaining(words) });
  expect(JSON.parse(run.out)).toEqual({ error: { code, detail: run.err } });
});

it("a first request over TLS has each phase", async () => {
  const port = await secure(VALID_CERTIFICATE);
  const phases = await measureNewConnections(new URL(`https://localhost:${port}/`));
  expect(Object.keys(phases ?? {})).toEqual(["count", "lookup", "tcp", "tls", "firstByte", "lastByte"]);
  for (const time of Object.values(phases ?? {})) expect(time).toBeGreaterThan(0);
});

it("a first request to an address without TLS has neither a name lookup nor TLS", async () => {
  const phases = await measureNewConnections(new URL(`http://127.0.0.1:${await listen(http.createServer(page))}/`));
  expect(Object.keys(phases ?? {})).toEqual(["count", "tcp", "firstByte", "lastByte"]);
});
