// How long an edge may use a version for what no shard checks, such as redirects and uploads.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { LIMITS } from "../../../config/limits.ts";
import type { Environment } from "../../../config/runtime/node/environment.worker.ts";
import { compiledText } from "../../../config/version/compiled.ts";
import { settingsText } from "../../../config/version/settings.ts";
import { COMPILED } from "../../../config/version/version.ts";
import { edgeConfig, hasChanged, heardOfVersion, renewVersion } from "../../../edge/version/edge-version.worker.ts";

const origins = { shop: { url: "https://shop.example" } };
const routes = [{ name: "pages", origin: "shop" }];
const CONTENT = { settings: settingsText({ origins, routes }), kept: {}, neverCached: [] };
const HELD = LIMITS.versionHeldMillis;

let version = COMPILED;
let asked = 0;
/** What the shard's next answer waits for. */
let delay: Promise<unknown> | undefined;
const inBackground: Promise<unknown>[] = [];
let env: Environment;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["Date"], now: 1_000_000 });
  [version, asked] = [COMPILED, 0];
  const fetch = async (_url: string, { body }: { readonly body: string }) => {
    asked++;
    const isNews = version !== COMPILED && version !== JSON.parse(body).handledUnder.version;
    const answer = Response.json({ v: 1, version, ...(isNews && { content: CONTENT }) });
    const delayed = delay;
    delay = undefined;
    await delayed;
    return answer;
  };
  // Another configuration for each test, because an isolate remembers its version.
  const input = {
    origins,
    regions: { weur: {} },
    routes,
    maxRetentionSeconds: 1_000 + inBackground.push(Promise.resolve()),
  };
  env = {
    MERIDIAN_CONFIG: compiledText(input),
    MERIDIAN_REGION: "weur",
    SHARD: { getByName: () => ({ fetch }) },
  } as unknown as Environment;
});
afterEach(() => vi.useRealTimers());

const changes = () => hasChanged(env, edgeConfig(env), (work) => inBackground.push(work));
const pass = (duration: number) => vi.setSystemTime(Date.now() + duration);

test("an edge asks a shard before its first redirect, and again once the answer is too old", async () => {
  expect(await changes()).toBe(false);
  pass(HELD / 2);
  expect(await changes()).toBe(false);
  expect(asked).toBe(1);
  version = "weur.a.1";
  pass(HELD / 2 + 1);
  expect(await changes()).toBe(true);
  expect(edgeConfig(env).handledUnder.version).toBe("weur.a.1");
});

test("frequent redirects do not wait for the answer", async () => {
  await changes();
  version = "weur.a.1";
  pass(HELD / 2 + 1);
  expect(await changes()).toBe(false);
  await Promise.all(inBackground);
  expect(asked).toBe(2);
  expect(edgeConfig(env).handledUnder.version).toBe("weur.a.1");
});

test("a shard's answer confirms the version from when its request was sent", async () => {
  await changes();
  const sentAt = Date.now();
  pass(HELD);
  heardOfVersion(env, sentAt, undefined);
  version = "weur.a.1";
  pass(1);
  expect(await changes()).toBe(true);
});

test("a request that was admitted under the version before is served again", async () => {
  await changes();
  const admittedUnder = edgeConfig(env);
  version = "weur.a.1";
  pass(HELD + 1);
  await changes();
  expect(await hasChanged(env, admittedUnder, () => undefined)).toBe(true);
});

test.each([
  ["another version", "weur.a.2"],
  ["the compiled one", COMPILED],
])("a late answer does not bring back the version before %s", async (_name, latest) => {
  const late = Promise.withResolvers<void>();
  [version, delay] = ["weur.a.1", late.promise];
  const first = renewVersion(env);
  version = latest;
  await renewVersion(env);
  late.resolve();
  await first;
  expect(edgeConfig(env).handledUnder.version).toBe(latest);
});

test("an edge returns to the version before if that was decided while it took over another one", async () => {
  version = "weur.a.1";
  await renewVersion(env);
  const late = Promise.withResolvers<void>();
  [version, delay] = ["weur.a.2", late.promise];
  const first = renewVersion(env);
  const other = Promise.withResolvers<void>();
  [version, delay] = ["weur.a.1", other.promise];
  const second = renewVersion(env);
  late.resolve();
  expect(await first).toBe(true);
  other.resolve();
  await second;
  expect(edgeConfig(env).handledUnder.version).toBe("weur.a.1");
});

test("a shard that names another version does not confirm the present one", async () => {
  await changes();
  version = "weur.a.1";
  pass(HELD + 1);
  heardOfVersion(env, Date.now(), version);
  expect(await changes()).toBe(true);
});
