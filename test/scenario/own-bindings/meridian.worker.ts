// Uses each binding of the wrangler.toml beside it. `/NAME?ARGUMENT` runs one of the uses, and `/hook/NAME` runs it in the hook.

import { DurableObject, env as imported, WorkerEntrypoint } from "cloudflare:workers";
import meridian from "meridian/worker";

export class Room extends DurableObject {
  get name() {
    return this.ctx.id.name;
  }
  enter() {
    const count = (this.ctx.storage.kv.get("count") ?? 0) + 1;
    this.ctx.storage.kv.put("count", count);
    return count;
  }
  fail() {
    throw new RangeError("the room is full");
  }
  remind() {
    return this.ctx.storage.setAlarm(Date.now());
  }
  alarm() {
    return this.env.NOTES.put("alarm", this.name);
  }
  async look(url) {
    const response = await meridian.fetch(url, this.env, this.ctx);
    return [response.headers.has("cache-status"), await response.text()];
  }
  fetch(request) {
    if (request.headers.get("upgrade") !== "websocket") return Response.json([request.url, request.cf?.country]);
    const [client, server] = Object.values(new WebSocketPair());
    this.ctx.acceptWebSocket(server);
    return new Response(null, { status: 101, webSocket: client });
  }
  webSocketMessage(_socket, message) {
    for (const socket of this.ctx.getWebSockets()) socket.send(message);
  }
}

export class Prices extends WorkerEntrypoint {
  double(price) {
    return 2 * price;
  }
}

const USES = {
  note: ({ NOTES }, key) => NOTES.get(key),
  write: ({ NOTES }, key) => NOTES.put(key, "written"),
  imported: (_env, key) => imported.NOTES.get(key),
  file: async ({ FILES }, key) => (await FILES.get(key))?.text(),
  upload: async ({ FILES }, key) => (await FILES.put(key, "uploaded", { customMetadata: { by: "code" } })).size,
  shrink: async ({ FILES, PICTURES }, key) => {
    const { body } = await FILES.get(key);
    const made = await PICTURES.input(body).transform({ width: 32 }).output({ format: "image/webp" });
    return PICTURES.info(made.image());
  },
  images: ({ IMAGES }) => IMAGES,
  price: ({ DB }, name) => DB.prepare("SELECT price FROM teas WHERE name = ?").bind(name).first("price"),
  login: async ({ LOGINS }, key) => (await LOGINS.limit({ key })).success,
  click: ({ CLICKS }) => CLICKS.writeDataPoint({ blobs: ["tea"] }),
  job: async ({ JOBS }, key) => void (await JOBS.send(key)),
  double: ({ PRICES }, price) => PRICES.double(Number(price)),
  account: async ({ ACCOUNTS }, body) => (await ACCOUNTS.fetch("https://accounts/me", { method: "POST", body })).text(),
  check: ({ ACCOUNTS }, name) => ACCOUNTS.check(name, new Date(0)).catch(({ message }) => message),
  enter: ({ ROOMS }, name) => ROOMS.getByName(name).enter(),
  name: ({ ROOMS }, name) => ROOMS.getByName(name).name,
  fail: ({ ROOMS }) => ROOMS.getByName("a").fail().catch(String),
  remind: ({ ROOMS }, name) => ROOMS.getByName(name).remind(),
  look: ({ ROOMS }, path) => ROOMS.getByName("a").look(`https://www.example.com${path}`),
  unique: ({ ROOMS }, id) => (id ? ROOMS.get(ROOMS.idFromString(id)).enter() : `${ROOMS.newUniqueId()}`),
};

async function use(request, env, name) {
  const result = await USES[name](env, new URL(request.url).search.slice(1));
  return Response.json(result ?? null, { headers: { "cache-control": "no-store" } });
}

export default {
  fetch(request, env, ctx) {
    const name = new URL(request.url).pathname.slice(1);
    if (name === "room") return env.ROOMS.getByName("chat").fetch(request);
    return name in USES ? use(request, env, name) : meridian.fetch(request, env, ctx);
  },
  fetchOrigin(request, next, { env }) {
    const [, name] = new URL(request.url).pathname.split("/hook/");
    return name === undefined ? next(request) : use(request, env, name);
  },
  scheduled({ cron, scheduledTime }, env, ctx) {
    if (cron === "never") throw new Error("no such time");
    ctx.waitUntil(env.NOTES.put("scheduled", `${cron} at ${scheduledTime}`));
  },
  queue: ({ messages }, env) => env.NOTES.put("job", messages[0].body),
};
