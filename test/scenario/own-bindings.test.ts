// A team's own bindings in a run for tests, with the project in own-bindings/ and two regions.
// local/own-bindings.test.ts has them in `up`.

import { once } from "node:events";
import { existsSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { WebSocket } from "ws";
import { type Cdn, startCdn } from "../../control-plane/testing/cdn.node.ts";
import { drawPng } from "../../origin/example/pictures.node.ts";
import { serve } from "../fixtures/scoped.node.ts";

const config = `${import.meta.dirname}/own-bindings/meridian.config.json`;
const { url: origin } = await serve(({ url }, response) => response.end(`the page ${url}`));

class Accounts {
  readonly checked = [];
  async fetch(request) {
    return new Response(`${request.method} ${request.url} ${await request.text()}`);
  }
  check(name, since) {
    if (name === "eve") throw new Error("eve is locked out");
    this.checked.push(since);
    return { name, isKnown: true };
  }
}
const accounts = new Accounts();

let cdn: Cdn;
beforeAll(async () => {
  cdn = await startCdn({ config, origin, env: { ACCOUNTS: accounts } });
});
afterAll(() => cdn?.stop());

const get = async (path: string, from = "DE") => (await cdn.fetch(path, { from })).json();

test("what one region writes, the others and the test read", async () => {
  expect([await get("/note?a", "JP"), await cdn.env.NOTES.list()]).toMatchObject([null, { keys: [] }]);
  await get("/write?a", "DE");
  await get("/upload?a", "JP");
  expect([await get("/note?a", "JP"), await get("/file?a", "DE")]).toEqual(["written", "uploaded"]);
  const file = await cdn.env.FILES.get("a");
  expect([await cdn.env.NOTES.get("a"), await file.text()]).toEqual(["written", "uploaded"]);
  expect(file).toMatchObject({ size: 8, customMetadata: { by: "code" }, uploaded: expect.any(Date) });
});

test("both handlers resize with an Images binding of any name", async () => {
  await cdn.env.FILES.put("a.png", new Uint8Array(drawPng({ hue: 0, version: 1 })));
  for (const path of ["/shrink?a.png", "/hook/shrink?a.png"])
    expect(await get(path)).toMatchObject({ format: "image/webp", width: 32 });
});

test("both handlers and the imported env read what the test has seeded", async () => {
  const { NOTES, FILES, DB } = cdn.env;
  await NOTES.put("b", "grün");
  await FILES.put("b", new TextEncoder().encode("grün"));
  await DB.exec("CREATE TABLE teas (name TEXT, price REAL)");
  const insert = DB.prepare("INSERT INTO teas VALUES (?, ?)");
  await DB.batch([insert.bind("sencha", 4.5), insert.bind("assam", 3)]);
  for (const handler of ["", "/hook"]) {
    const paths = ["/note?b", "/imported?b", "/file?b", "/price?sencha", "/click", "/double?2"];
    const responses = await Promise.all(paths.map((path) => get(handler + path, "JP")));
    expect(responses).toEqual(["grün", "grün", "grün", 4.5, null, 4]);
  }
  expect((await DB.prepare("SELECT name FROM teas WHERE price < ?").bind(4).all()).results).toEqual([
    { name: "assam" },
  ]);
});

test("a binding's error, an unknown method and an unknown binding reach the test", async () => {
  await expect(cdn.env.DB.prepare("SELECT * FROM cups").all()).rejects.toThrow("no such table: cups");
  await expect(cdn.env.NOTES.set("a", "b")).rejects.toThrow("NOTES has no method set");
  expect(() => cdn.env.NOTE).toThrow(/no binding NOTE\b.* NOTES/);
});

test("a rate limiter refuses", async () => {
  // A window of the limiter may end between two of them.
  const logins = await Promise.all(["DE", "JP", "DE", "JP", "DE"].map((from) => get("/login?ada", from)));
  expect(logins).toEqual(expect.arrayContaining([true, false]));
});

test("a queue's consumer gets what the code has sent", async () => {
  await get("/job?brew");
  await expect.poll(() => cdn.env.NOTES.get("job")).toBe("brew");
});

test("there is one Durable Object for all regions, both handlers and the test, and it knows its name", async () => {
  const counts = [await get("/enter?a", "DE"), await get("/enter?a", "JP"), await get("/hook/enter?a", "JP")];
  const { ROOMS } = cdn.env;
  expect([...counts, await ROOMS.getByName("a").enter(), await ROOMS.get(ROOMS.idFromName("a")).enter()]).toEqual([
    1, 2, 3, 4, 5,
  ]);
  expect([await get("/name?grün"), await get("/fail")]).toEqual(["gr%C3%BCn", "RangeError: the room is full"]);
  const id = await get("/unique");
  expect([await get(`/unique?${id}`, "DE"), await get(`/unique?${id}`, "JP")]).toEqual([1, 2]);
});

test("an object gets the visitor's request, runs its alarm, and can call the cache without the code's fetch", async () => {
  expect(await get("https://www.example.com/room", "JP")).toEqual(["https://www.example.com/room", "JP"]);
  await get("/remind?b");
  await expect.poll(() => cdn.env.NOTES.get("alarm")).toBe("b");
  expect(await get("/look?/note")).toEqual([true, "the page /note"]);
  expect(Object.keys((await cdn.originRequests("/note"))[0].headers).join()).not.toContain("own-object");
  expect(await (await cdn.fetch("/note?none", { headers: { "meridian-own-object": "guessed" } })).json()).toBeNull();
});

test("WebSockets from two regions meet in one object", async ({ onTestFinished }) => {
  const url = `${cdn.url.replace("http", "ws")}/room`;
  const [near, far] = ["DE", "JP"].map((from) => new WebSocket(url, { headers: { "meridian-from": from } }));
  onTestFinished(() => void [near.terminate(), far.terminate()]);
  await Promise.all([once(near, "open"), once(far, "open")]);
  near.send("tea is ready");
  expect(`${(await once(far, "message"))[0]}`).toBe("tea is ready");
});

test("a test's object takes the place of a service, with its fetch, its methods and its errors", async () => {
  expect(await get("/account?ada")).toBe("POST https://accounts/me ada");
  expect([await get("/hook/check?ada"), await get("/check?eve")]).toEqual([
    { name: "ada", isKnown: true },
    "eve is locked out",
  ]);
  expect(accounts.checked).toEqual([new Date(0)]);
});

test("a test runs the scheduled handler with all its work, and learns of its failure", async () => {
  await cdn.scheduled({ cron: "0 3 * * *", scheduledTime: new Date(5_000) });
  expect(await cdn.env.NOTES.get("scheduled")).toBe("0 3 * * * at 5000");
  await expect(cdn.scheduled({ cron: "never" })).rejects.toThrow("scheduled handler");
});

test.for(["weur", "apac"])("the data and the objects stay while %s is lost", async (region) => {
  await using _outage = await cdn.chaos(`kill:${region}`);
  await get(`/write?${region}`);
  expect([await get(`/note?${region}`, "JP"), await get(`/enter?${region}`)]).toEqual(["written", 1]);
});

test("another test starts empty, may replace any binding, and leaves nothing in the project", async () => {
  const env = { ACCOUNTS: () => new Response("nobody"), LOGINS: { limit: () => ({ success: false }) } };
  const variables = { PICTURES: "none", IMAGES: "the team's own" };
  await using other = await startCdn({ config, origin, regions: ["weur"], env: { ...env, ...variables } });
  expect(await (await other.fetch("/images")).json()).toBe(variables.IMAGES);
  const responses = ["/note?a", "/enter?a", "/account", "/login?a"].map(async (path) =>
    (await other.fetch(path)).json(),
  );
  expect(await Promise.all(responses)).toEqual([null, 1, "nobody", false]);
  expect(existsSync(`${import.meta.dirname}/own-bindings/.wrangler`)).toBe(false);
});
