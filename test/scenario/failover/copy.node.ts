// One copy of a site, as a process that a test can kill: `node copy.node.ts PORT NAME`. Every response names its copy,
// and the entity tags and bytes of the copies differ. GET /count returns the number of uploads; /file is large and
// honours ranges; an upload to /own/fatal is counted and then ends the process before the response; /ws is a WebSocket.

import { createServer } from "node:http";
import { echoWebSocket } from "../../../origin/example/websocket.node.ts";

const [port, name = ""] = process.argv.slice(2);
const FILE = Buffer.alloc(5 * 1024 * 1024, name);
let uploads = 0;

const server = createServer(async (request, response) => {
  if (request.url === "/own/last") response.setHeader("connection", "close");
  const { method, url = "/", headers } = request;
  const responseHeaders = { "content-type": "application/octet-stream", "x-copy": name };
  if (method === "POST") {
    for await (const _ of request);
    uploads += 1;
    if (url === "/own/fatal") process.exit();
    return void response.writeHead(200, responseHeaders).end(`taken by ${name}`);
  }
  if (url === "/count")
    return void response.writeHead(200, { ...responseHeaders, "cache-control": "no-store" }).end(`${uploads}`);
  const etag = `"${name}"`;
  const cached = { ...responseHeaders, "cache-control": "max-age=1, stale-if-error=600", etag };
  if (url !== "/file") return void response.writeHead(200, cached).end(`${url} from ${name}`);
  const range = /^bytes=(\d+)-(\d+)$/.exec(headers.range ?? "");
  const isPart = range !== null && (headers["if-range"] ?? etag) === etag;
  const [first, last] = isPart ? [Number(range[1]), Math.min(Number(range[2]), FILE.length - 1)] : [0, FILE.length - 1];
  const part = isPart ? { "content-range": `bytes ${first}-${last}/${FILE.length}` } : {};
  response.writeHead(isPart ? 206 : 200, { ...cached, "cache-control": "max-age=600", ...part });
  response.end(FILE.subarray(first, last + 1));
});
server.on("upgrade", echoWebSocket);
server.listen(Number(port), "127.0.0.1", () => process.send?.("listening"));
process.on("disconnect", () => process.exit(0));
