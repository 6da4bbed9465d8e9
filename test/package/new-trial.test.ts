// A trial while Cloudflare still spreads it, with the installed package and the real wrangler, against the stand-in.
// The tests run in order: the later ones use the trial whose check has timed out.

import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, inject, onTestFinished, test, vi } from "vitest";
import { StandInNetwork } from "./cloudflare/network.node.ts";
import { makeScratch, Project } from "./project.node.ts";

const FAST_CLOCK = `--import=${new URL("cloudflare/fast-clock.mjs", import.meta.url)}`;
const SITE = "meridian-www-example-com-trial.team.workers.dev";
const ZONE_ADVICE = /the zone|own zone|Edge Certificates|DNS record|Bot Fight/i;

const scratch = makeScratch();
const project = new Project(join(scratch, "cdn"));
const network = new StandInNetwork();

/** Runs a command without a terminal, and returns its output on one line, with its exit code at the end. */
const meridian = async (words, before = "") =>
  (await project.run("sh -c", `${before} node_modules/.bin/meridian ${words}; echo "exit $?"`)).replace(/\s+/g, " ");
const deploy = () => meridian("deploy --trial --yes", `NODE_OPTIONS="$NODE_OPTIONS ${FAST_CLOCK}"`);

/** Until the test ends, Cloudflare itself responds for the hosts that match. */
function respondFor(hosts, status, headers = {}, body = "") {
  const { visit } = StandInNetwork.prototype;
  const spy = vi.spyOn(network, "visit");
  spy.mockImplementation(async (request) =>
    new URL(request.url).hostname.endsWith(hosts)
      ? new Response(body, { status, headers })
      : visit.call(network, request),
  );
  onTestFinished(() => spy.mockRestore());
}

beforeAll(async () => {
  await project.copyFrom(inject("installation"));
  project.variables = { ...(await network.start(scratch)), NODE_COMPILE_CACHE: join(scratch, "compiled") };
  // No command may run unless connections are redirected. This name exists nowhere else.
  await project.run("node -e", "fetch(process.env.CLOUDFLARE_API_BASE_URL)");
  Object.assign(network.account, { plan: "free", hasZones: false });
  await meridian("init https://www.example.com --place weur");
});
afterAll(async () => {
  await network.stop();
  rmSync(scratch, { recursive: true, force: true });
});

test("a trial waits for its certificate, its Worker and its objects, and says so", async () => {
  Object.assign(network, { handshakesWithoutCertificate: 30, spreadingWorkers: 30, objectsThrow: true });
  let requests = 0;
  network.beforeResponse = ({ url }) => {
    if (url.includes(SITE) && ++requests === 45) network.objectsThrow = false;
  };
  const output = await deploy();
  expect(output).toMatch(
    /Waiting .*certificate is not ready.*instead of the Worker.*Objects do not respond.* is a hit .*exit 0/,
  );
  expect(output).not.toMatch(ZONE_ADVICE);
});

test("the token and the way to remove a trial precede the wait, which names Cloudflare's error", async () => {
  respondFor(SITE, 500, {}, "error code: 1101");
  expect(await deploy()).toMatch(
    /MERIDIAN_TOKEN=.*undeploy --trial Checking the trial.*Waiting .*error 1101.*did not pass.*error 1101.*exit 1/,
  );
});

test("after a timeout, the printed command fails until the trial works, and then passes", async () => {
  network.handshakesWithoutCertificate = Number.POSITIVE_INFINITY;
  const output = await deploy();
  expect(output).toMatch(/undeploy --trial.*did not pass its check.*certificate is not ready.*exit 1/);
  expect(output).not.toMatch(ZONE_ADVICE);
  for (const [, name, value] of output.matchAll(/export (\w+)=(\S+)/g)) project.variables[name] = value;
  const [, again] = /To check again.*npx meridian (.*) exit 1/.exec(output);
  const early = await meridian(again);
  expect(early).toContain("exit 1");
  expect(early).not.toMatch(ZONE_ADVICE);
  network.handshakesWithoutCertificate = 0;
  const late = await meridian(`${again} --verbose`);
  expect(late).toContain("exit 0");
  expect(late).not.toMatch(ZONE_ADVICE);
});

test("doctor fails a trial whose site does not reach its Worker", async () => {
  respondFor(SITE, 404);
  const output = await meridian("doctor");
  expect(output).toMatch(/still be spreading.*exit 1/);
  expect(output).not.toMatch(ZONE_ADVICE);
});

test.each([
  ["purge --everything", ".workers.dev"],
  ["doctor", ".workers.dev"],
  ["doctor", SITE],
  [`latency --url https://${SITE} --samples 3`, SITE],
])("%s names no setting of a zone for a challenge at %s", async (words, hosts) => {
  respondFor(hosts, 403, { "cf-mitigated": "challenge" });
  const output = await meridian(words);
  expect(output).toContain("No setting of yours");
  expect(output).not.toMatch(ZONE_ADVICE);
});
