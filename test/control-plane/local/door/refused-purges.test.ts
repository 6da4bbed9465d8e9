// A site's purges at the front door: each is refused, reaches an edge to be counted, and is named on the screen once.

import { on, once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { REGIONS } from "../../../../config/runtime/geo/regions.ts";
import { closeDoor, openOn } from "../../../../control-plane/local/door/door.node.ts";
import { createFrontDoor } from "../../../../control-plane/local/door/doors.node.ts";
import { purgeNotices } from "../../../../control-plane/local/door/refused-purges.node.ts";

/** A front door before an edge that responds only to what the door itself sends. */
async function open() {
  const edge = createServer(
    ({ headers }, response) => headers["meridian-sent-method"] && response.writeHead(405).end(),
  );
  const edgePort = await openOn(edge, 0);
  const { place } = REGIONS.weur;
  const door = createFrontDoor({
    atlas: { home: place, country: () => undefined, address: () => undefined },
    doors: () => [{ region: "weur", place, state: "live" }],
    edgePort: () => edgePort,
    waits: () => "endless",
    controlPort: () => edgePort,
    clusterKey: "key",
    distances: "none",
  });
  const port = await openOn(door, 0);
  onTestFinished(async () => void (await Promise.all([closeDoor(door), closeDoor(edge)])));
  const send = (line: string): Promise<string> => {
    const socket = connect(port, "127.0.0.1");
    socket.write(`${line} HTTP/1.1\r\nHost: shop.example\r\nConnection: close\r\n\r\n`);
    return text(socket);
  };
  return { edge, send, port };
}

test.each(["BAN", "PURGEKEYS", "PURGETAGS", "URIBAN"])(
  "%s, which Node cannot parse, is refused with the remedy, and an edge learns of it",
  async (method) => {
    const { edge, send } = await open();
    const arrived = once(edge, "request");
    expect(await send(`${method} /news`)).toMatch(/^HTTP\/1.1 405 .*"purge-not-here".*meridian relay --listen/s);
    const [request] = (await arrived) as [IncomingMessage];
    expect(request).toMatchObject({
      method: "PURGE",
      url: "/news",
      headers: { host: "shop.example", "meridian-sent-method": method },
    });
  },
);

test("a PURGE whose sender leaves without a response is sent again, so that an edge counts it", async () => {
  const { edge, port } = await open();
  const requests = on(edge, "request");
  const socket = connect(port, "127.0.0.1");
  socket.write("PURGE /news HTTP/1.1\r\nHost: shop.example\r\n\r\n");
  await requests.next();
  socket.resetAndDestroy();
  const [again] = (await requests.next()).value as [IncomingMessage];
  expect(again).toMatchObject({ url: "/news", headers: { host: "shop.example", "meridian-sent-method": "PURGE" } });
});

test("another unknown method is not taken for a purge", async () => {
  expect(await (await open()).send("BREW /pot")).toMatch(/^HTTP\/1.1 400 /);
});

test("the screen names the first purge with each method, without its query", () => {
  const notices: string[] = [];
  const notice = purgeNotices((line) => notices.push(line));
  notice({ method: "GET", url: "/", headers: { "meridian-sent-method": "BAN" } });
  notice({ method: "PURGE", url: "/a?key=secret", headers: {} });
  notice({ method: "PURGE", url: "/b", headers: { "meridian-sent-method": "anything" } });
  notice({ method: "PURGE", url: "/", headers: { "meridian-sent-method": "BAN" } });
  expect(notices).toEqual([
    expect.stringMatching(/^PURGE \/a was refused.*meridian relay --listen 127\.0\.0\.1:PORT/),
    expect.stringMatching(/^BAN \/ was refused/),
  ]);
});
