// `npm run bench -- rules`: what blocks and routes by query add to a hit, and to an isolate's first request. No rule
// matches, so each request is tested against all of them.

import { request } from "undici";
import { navigationHeaders } from "../fixtures/browser-headers.ts";
import { spreadOf } from "./ratios.ts";
import { startSubject } from "./server.node.ts";
import { compareScripts } from "./side-by-side.node.ts";

const addresses = Array.from({ length: 1_000 }, (_, index) => `10.${index >> 8}.${index & 255}.0/24`);
const block = [{ addresses }, { fields: { "User-Agent": ["*GPTBot*", "*CCBot*"] } }, { paths: ["/xmlrpc.php"] }];
const routes = Array.from({ length: 20 }, (_, index) => ({
  name: `query-${index}`,
  origin: "near",
  match: { when: { query: { [index % 2 ? "action" : `filter${index}_*`]: [`kind-${index}`] } } },
}));

const SCRIPTS = {
  "without rules": () => startSubject(),
  "1,000 networks, 20 routes": () => startSubject("usual", undefined, { actions: { block }, routes }),
};

await compareScripts(SCRIPTS, {
  "edge hit": "/edge/hit",
  "edge hit, query": "/edge/hit?action=view&title=Tea",
  hit: "/hit",
});

const FIRST_REQUESTS = 9;
const millis = new Map(Object.keys(SCRIPTS).map((name) => [name, []]));
for (let round = 0; round < FIRST_REQUESTS; round++) {
  for (const [name, start] of Object.entries(SCRIPTS)) {
    const subject = await start();
    const before = subject.cpuMicros();
    const headers = { ...navigationHeaders(0), "cf-connecting-ip": "198.51.100.1" };
    await (await request(`${subject.url}/edge/hit`, { headers })).body.dump();
    millis.get(name).push((subject.cpuMicros() - before) / 1_000);
    await subject.stop();
  }
}
console.log("The processor time of a new process's first request, which also starts a shard and a hub:");
for (const [name, times] of millis) console.log(`  ${name}: ${spreadOf(times).median.toFixed(0)} ms`);
