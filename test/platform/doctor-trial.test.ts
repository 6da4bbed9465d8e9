// `meridian doctor` against the deployed script with a trial's variables. Every name that the command line contacts is
// 127.0.0.1.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import type { IncomingMessage, ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { ConfigInput } from "../../config/schema/schema.ts";
import { register } from "../../control-plane/cli/commands/doctor.node.ts";
import type { CheckResult } from "../../control-plane/doctor/check-result.ts";
import { runCommand } from "../control-plane/cli/run-command.ts";
import { type Platform, startPlatform, WITHOUT_TIMEOUTS } from "./fixture/platform.node.ts";
import { type Listener, listen } from "./fixture/relay.node.ts";

// Plain words, because the comparison masks what looks like a nonce.
const SECRETS = {
  origin: "watermelon",
  route: "gooseberry",
  cookie: "pineapple",
  url: "tangerine",
  cluster: "k".repeat(43),
};
const PAGE = { "content-type": "text/html", "cache-control": "public, max-age=60" };

/** A site that names itself. `/echo` repeats credentials to direct visitors, so that a finding quotes them. */
function serveSite({ url, headers }: IncomingMessage, response: ServerResponse): void {
  if (url === "/echo") {
    const echo = `${headers["x-origin"]} ${headers.authorization} ${/sid=(\w+)/.exec(`${headers.cookie}`)?.[1]}`;
    response.writeHead(200, PAGE).end(headers["cdn-loop"] === undefined ? echo : "nothing");
  } else if (url === "/private") {
    response.writeHead(200, { "cache-control": "private", "set-cookie": "seen=1; Domain=example.com" }).end();
  } else {
    const links = `<a href="http://${headers.host}/">Home</a> <a href="/private">You</a>`;
    response.writeHead(200, { ...PAGE, "x-robots-tag": "noindex" }).end(links);
  }
}

let site: Listener;
let platform: Platform;
let folder: string;
let shopStatus = 200;

beforeAll(async () => {
  site = await listen(serveSite);
  const config: ConfigInput = {
    origins: {
      site: { url: `http://127.0.0.1:${site.port}`, secretHeader: { name: "x-origin", secret: "ORIGIN_KEY" } },
      shop: { url: "http://127.0.0.1:8799" },
    },
    regions: { weur: { shards: 1 } },
    routes: [
      { name: "shop", match: { paths: ["/shop/*"] }, origin: "shop" },
      { name: "all", origin: "site", actions: { request: { set: { Authorization: `Bearer ${SECRETS.route}` } } } },
    ],
  };
  folder = await mkdtemp(join(tmpdir(), "meridian-doctor-"));
  await writeFile(join(folder, "meridian.config.ts"), `export default ${JSON.stringify(config)};`);
  platform = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    config,
    rules: { connections: false },
    bindings: {
      MERIDIAN_TRIAL: "bound",
      MERIDIAN_TRIAL_SITE: "trial.test",
      ORIGIN_KEY: SECRETS.origin,
      CLUSTER_KEY: SECRETS.cluster,
    },
    intercept({ url }, response) {
      if (new URL(url).port !== "8799") return false;
      response.writeHead(shopStatus, PAGE).end("Shop");
      return true;
    },
  });
});
afterAll(async () => {
  await Promise.all([platform?.stop(), site?.stop()]);
  await rm(folder, { recursive: true, force: true });
});

const doctor = (url: string, ...words: string[]) =>
  runCommand(register, ["doctor", "--config", join(folder, "meridian.config.ts"), "--url", url, ...words], {
    folder,
    environment: { ...platform.env, ORIGIN_KEY: SECRETS.origin },
  });

describe("for a site that names itself in links and cookies", () => {
  let run: Awaited<ReturnType<typeof doctor>>;
  const found = (name: RegExp): CheckResult[] =>
    JSON.parse(run.out).results.filter(({ check }: CheckResult) => name.test(check));
  beforeAll(async () => {
    run = await doctor(platform.url, "--json");
  });

  test("the trial's other name is no problem", () => {
    const usual = { severity: "warning", advice: expect.stringContaining("usual in a trial") };
    expect(found(/^site (links|cookies)/)).toMatchObject([usual, usual]);
    expect(run.exit).toBe(0);
  });

  test("production, this machine and noindex are not checked", () => {
    expect(found(/^(deployment|memory|browser|site headers)$/)).toMatchObject([{ skipped: true }]);
  });

  test("the control Worker counts towards the depth of calls", () => {
    // This fixture allows 16 invocations, and has no control Worker.
    expect(found(/^call depth/)[0]?.detail).toContain("ends after 17 invocations");
  });
});

test("the JSON holds no secret, even if the origin repeats them", async () => {
  const url = `${platform.url.replace("//", `//ann:${SECRETS.url}@`)}/echo`;
  const { out } = await doctor(url, "--json", "--cookie", `sid=${SECRETS.cookie}`);
  expect(out).toContain("HIDDEN Bearer HIDDEN");
  for (const secret of [...Object.values(SECRETS), platform.env.MERIDIAN_TOKEN]) expect(out).not.toContain(secret);
});

test("the shop passes without a comparison, and the platform's results are shown", async () => {
  const { exit, out } = await doctor(`${platform.url}/shop/`);
  expect(out).toContain("only the trial can reach");
  for (const check of ["region weur", "clocks", "connections to objects"])
    expect(out).toMatch(new RegExp(`ok +${check}`));
  expect(exit).toBe(0);
});

test("a shop that fails is a problem", async () => {
  shopStatus = 500;
  const { exit, out } = await doctor(`${platform.url}/shop/other`);
  expect(out).toMatch(/problem +site status/);
  expect(exit).toBe(1);
});

test("nodes know their data centre if only the environment has a control host, as in staging", async () => {
  const staging = await startPlatform({
    entry: WITHOUT_TIMEOUTS,
    isNew: true,
    config: {
      controlHost: undefined,
      origins: { site: { url: `http://127.0.0.1:${site.port}` } },
      regions: { weur: { shards: 1 } },
      routes: [{ name: "all", origin: "site" }],
    },
    bindings: { MERIDIAN_CONTROL_HOST: "staging-control.example.com" },
  });
  try {
    const headers = { authorization: `Bearer ${staging.env.MERIDIAN_TOKEN}` };
    const { text } = await staging.fetch("https://staging-control.example.com/v1/diagnosis", { headers });
    expect(JSON.parse(text).nodes[0].facts.colo).toMatch(/^[A-Z]{3}$/);
    expect(JSON.parse(text).trial).toBeUndefined();
  } finally {
    await staging.stop();
  }
});
