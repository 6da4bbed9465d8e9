// A wiki whose pages and sessions are in PostgreSQL. It does nothing about replication: on a standby, its reads are
// old and its writes fail. The header `Database` says which kind of server it uses, as that server reports it.

import { execFileSync } from "node:child_process";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";

/** Runs a statement, in which psql quotes each `:'name'`. */
function query(sql, values = {}) {
  const variables = Object.entries({ ...values, ON_ERROR_STOP: 1 }).map(([name, value]) => `--set=${name}=${value}`);
  return execFileSync("psql", ["-XAtq", ...variables], { input: sql, encoding: "utf8" }).trim();
}

const database = query("select case when pg_is_in_recovery() then 'standby' else 'primary' end");

const redirect = (location, headers) => ({ status: 303, headers: { location, ...headers } });
const page = (status, heading, headers) => ({
  status,
  headers,
  body: `<!doctype html><title>Wiki</title><link rel="icon" href="data:,">
<h1>${heading.replaceAll("&", "&amp;").replaceAll("<", "&lt;")}</h1>
<form method="post"><input name="text"><button>Send</button></form>`,
});

function read(name, id) {
  if (name === "login") return page(200, "Log in");
  if (name === "account") {
    const account = query("select member || ': ' || note from sessions where id = :'id'", { id });
    return account === "" ? redirect("/login") : page(200, account);
  }
  const found = query("select text from pages where name = :'name'", { name });
  const headers = { "cache-control": "public, max-age=0, s-maxage=86400", "surrogate-key": name };
  return found === "" ? page(404, "No such page", headers) : page(200, found, headers);
}

function write(name, id, text) {
  if (name === "login") {
    const session = query("insert into sessions (member) values (:'text') returning id", { text });
    return redirect("/account", { "set-cookie": `session=${session}; Path=/; HttpOnly` });
  }
  if (name === "account") query("update sessions set note = :'text' where id = :'id'", { id, text });
  else query("update pages set text = :'text' where name = :'name'", { name, text });
  return redirect(`/${name}`);
}

async function answer(request) {
  const [name, id] = [request.url.slice(1), /\bsession=([\w-]+)/.exec(request.headers.cookie)?.[1] ?? ""];
  if (request.method !== "POST") return read(name, id);
  return write(name, id, new URLSearchParams(await text(request)).get("text"));
}

createServer(async (request, response) => {
  const { status, headers, body } = await answer(request).catch((error) => page(500, error.message));
  const usual = { "content-type": "text/html", "cache-control": "private, no-store", database };
  response.writeHead(status, { ...usual, ...headers }).end(body);
}).listen(Number(process.env.PORT), "127.0.0.1");
