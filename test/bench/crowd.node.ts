// `npm run bench -- crowd`: many clients of one region request one cold page at once, each on its own connection and
// with a browser's headers and cookies. For each kind of page it reports the responses, the origin's requests, the
// slowest client, and the time and memory of the region's process. It reports and never fails because of a number.

import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { get, type ServerResponse } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { startServer } from "../fixtures/local-server.node.ts";

const FRESH = { "content-type": "text/html", "cache-control": "max-age=600" };
const whole = (length: number) => (response: ServerResponse) =>
  void response.writeHead(200, { ...FRESH, "content-length": length }).end(Buffer.alloc(length, "x"));

/** How the origin responds, by the page's name. */
const PAGES: Readonly<Record<string, (response: ServerResponse) => void>> = {
  plain: whole(1_000),
  "no-copies": whole(1_000),
  large: whole(300_000),
  languages: (response) => whole(1_000)(response.setHeader("vary", "Accept-Language")),
  streamed: (response) => {
    response.writeHead(200, FRESH).write("head ".repeat(400));
    setTimeout(() => response.end("foot"), 2_000);
  },
  failing: (response) => void response.writeHead(502, { "content-length": 4 }).end("down"),
};
const LANGUAGES = ["en", "de", "fr", "es"];

const HELP = `Usage: npm run bench -- crowd [options]

  --clients N     (default 10000)
  --pages NAMES   (default ${Object.keys(PAGES).join(",")})
  --origin-ms N   how long the origin takes (default 1000)
  --shards N      of the region (default 4)
  --edge          connect to the region's own port instead of the front door; it takes two file descriptors for each
  --port N        of the front door (default 24687)
  --help          show this`;

interface Crowd {
  readonly url: string;
  readonly clients: number;
}
interface CrowdResult {
  readonly counts: Record<string, number>;
  readonly slowest: number;
}

/** Sends a crowd. It runs in a process of its own, because the front door needs the launcher's. */
async function send({ url, clients }: Crowd): Promise<CrowdResult> {
  const counts: Record<string, number> = {};
  const startedAt = performance.now();
  const visit = (visitor: number) =>
    new Promise<string>((resolve) => {
      const headers = { ...navigationHeaders(visitor), "accept-language": LANGUAGES[visitor % LANGUAGES.length] };
      get(url, { headers, agent: false }, (response) => {
        const { statusCode } = response;
        let problem = "";
        response.on("data", (chunk) => {
          if (statusCode !== 200) problem += chunk;
        });
        response.on("close", () => {
          const code = /"code": ?"([\w-]+)"/.exec(problem)?.[1] ?? "";
          resolve(response.complete ? `${statusCode} ${code}`.trim() : "truncated");
        });
      }).on("error", ({ code }: NodeJS.ErrnoException) => resolve(code ?? "failed"));
    });
  for (const outcome of await Promise.all(Array.from({ length: clients }, (_, visitor) => visit(visitor))))
    counts[outcome] = (counts[outcome] ?? 0) + 1;
  return { counts, slowest: performance.now() - startedAt };
}

/** The most resident memory that a process has had, in MB. */
function peakOf(pid: number | undefined): number | "crashed" {
  const path = `/proc/${pid}/status`;
  if (!existsSync(path)) return "crashed";
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(path, "utf8"))?.[1]) / 1024);
}

/** The processor time of a process in milliseconds, at the usual 100 ticks a second. */
function processorOf(pid: number | undefined): number {
  const path = `/proc/${pid}/stat`;
  const [user, system] = existsSync(path) ? readFileSync(path, "utf8").split(" ").slice(13, 15) : [];
  return 10 * (Number(user) + Number(system));
}

async function measure(): Promise<void> {
  const { values } = parseArgs({
    options: {
      clients: { type: "string", default: "10000" },
      pages: { type: "string", default: Object.keys(PAGES).join() },
      "origin-ms": { type: "string", default: "1000" },
      shards: { type: "string", default: "4" },
      edge: { type: "boolean" },
      port: { type: "string", default: "24687" },
      help: { type: "boolean", short: "h" },
    },
  });
  const pages = values.pages.split(",");
  if (values.help || pages.some((page) => !(page in PAGES))) {
    console.log(HELP);
    process.exit(values.help ? 0 : 2);
  }
  let fetches = 0;
  const origin = await startServer((request, response) => {
    const page = PAGES[request.url?.split("/")[1] ?? ""];
    if (page === undefined) return void response.end();
    fetches += 1;
    setTimeout(page, Number(values["origin-ms"]), response);
  });
  const { startCdn } = await import("../fixtures/cluster.node.ts");
  const cdn = await startCdn({
    frontDoor: Number(values.port),
    regions: ["weur"],
    waits: "by-faults",
    onEvent: (event) => event.kind === "notice" && console.log(event.text),
    input: {
      origins: { site: { url: origin.url } },
      regions: { weur: { shards: Number(values.shards) } },
      routes: [
        { name: "no-copies", origin: "site", match: { paths: ["/no-copies/*"] }, edgeCache: "never" },
        { name: "all", origin: "site" },
      ],
    },
  });
  const sender = fork(fileURLToPath(import.meta.url), [], { env: { ...process.env, CROWD_SENDER: "1" } });
  try {
    const pid = cdn.cluster.regions()[0]?.pid;
    console.log(`${values.clients} clients; the region's process has ${peakOf(pid)} MB at the start`);
    console.log("page       origin requests  slowest ms  processor ms  peak MB  answers");
    for (const [round, page] of pages.entries()) {
      fetches = 0;
      const before = processorOf(pid);
      const url = `${values.edge ? cdn.cluster.edges.weur : cdn.cluster.frontDoor}/${page}/${round}`;
      sender.send({ url, clients: Number(values.clients) } satisfies Crowd);
      const [{ counts, slowest }] = (await once(sender, "message")) as [CrowdResult];
      const figures = [
        `${fetches}`.padStart(15),
        slowest.toFixed(0).padStart(11),
        `${processorOf(pid) - before}`.padStart(13),
        `${peakOf(pid)}`.padStart(8),
      ];
      console.log(`${page.padEnd(10)} ${figures.join(" ")}  ${JSON.stringify(counts)}`);
      // The door's idle connections close meanwhile.
      await sleep(5_000);
    }
  } finally {
    sender.kill();
    await cdn.end();
    origin.stop();
  }
}

if (process.env.CROWD_SENDER === undefined) await measure();
else process.on("message", async (crowd: Crowd) => process.send?.(await send(crowd)));
