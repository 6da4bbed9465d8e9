// How a start reports unreachable origins, with real sockets.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it } from "vitest";
import type { Config } from "../../../config/schema/schema.ts";
import { checkOrigins, recheckOrigins } from "../../../control-plane/local/prepare/check-origins.node.ts";
import { closedPort } from "../../fixtures/free-ports.node.ts";

const origins = (urls: Record<string, string>): Config["origins"] =>
  Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, { url }])) as unknown as Config["origins"];

it("names each origin that is not listening or does not support TLS, and does not mention the others", async () => {
  let requestCount = 0;
  const server = createServer((socket) => {
    socket.on("data", () => {
      requestCount += 1;
      socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
    });
    socket.on("error", () => undefined);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const closed = await closedPort();
  const said = await checkOrigins(
    origins({
      well: `http://127.0.0.1:${port}`,
      down: `http://127.0.0.1:${closed}`,
      plain: `https://127.0.0.1:${port}`,
      nowhere: "http://no-such-host.invalid",
    }),
  );
  expect(said).toEqual([
    `the origin "down" (http://127.0.0.1:${closed}) cannot be reached: nothing listens there`,
    expect.stringMatching(/^the origin "plain" .* cannot be reached: (it does not use TLS|TLS with it failed)/),
    expect.stringMatching(/^the origin "nowhere" .* cannot be reached: its host cannot be/),
  ]);
  // The working origin received no bytes. The other one received the beginning of a TLS handshake.
  expect(requestCount).toBe(1);
  server.close();
});

it("checks again when a client gets a gateway's error, and reports a lost origin once for many of them", async () => {
  const closed = await closedPort();
  const said: string[] = [];
  const noteOutcome = recheckOrigins(origins({ site: `http://127.0.0.1:${closed}` }), (text) => said.push(text));
  for (const status of [200, 404, 500, 502, 502, 504]) noteOutcome({ kind: "responded", status });
  await expect.poll(() => said).toHaveLength(1);
  expect(said).toEqual([`the origin "site" (http://127.0.0.1:${closed}) cannot be reached: nothing listens there`]);
});
