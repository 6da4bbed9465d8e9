// What `undeploy` removes and keeps. The tests in test/package/ run the command itself.

import { expect, test } from "vitest";
import type { PlatformSettings } from "../../../config/deployment/platform-settings.ts";
import { undeploy } from "../../../control-plane/deploy/undeploy.node.ts";
import { attach, patternsIn, putVersion, servedAccount, type Uploaded, written } from "./served-account.node.ts";

const [WWW, SHOP, CONTROL] = ["www.example.com/*", "shop.example.net/*", "c.example.com"];
const DEV = "cdn.team.workers.dev";

interface Situation {
  readonly attached?: readonly string[];
  /** Those of wrangler.toml. */
  readonly routes?: readonly string[];
  readonly live?: Uploaded;
  readonly configuration?: string;
  readonly hosts?: readonly string[];
  readonly isDeclined?: boolean;
  readonly forbidden?: RegExp;
  readonly isOnWorkersDev?: boolean;
  readonly settings?: PlatformSettings;
}

async function undeployed(situation: Situation) {
  const { attached = [WWW, SHOP, CONTROL], routes = attached, configuration = "", hosts = [] } = situation;
  const { cloud, account, endLogin } = await servedAccount();
  putVersion(cloud, situation.live ?? { variables: { MERIDIAN_DEPLOYED_CONTROL_HOST: CONTROL } });
  attach(cloud, attached);
  attach(cloud, ["blog.example.com/*"], "blog");
  const worker = Object.assign(cloud.workers.get("cdn") ?? {}, { workersDev: situation.isOnWorkersDev === true });
  cloud.forbidden = situation.forbidden;
  const settings = { name: "cdn", routes: written(routes), ...situation.settings };
  const result = await undeploy(account, {
    settings,
    configuration,
    hosts,
    async confirm() {
      // A person may take long to answer.
      endLogin();
      return !situation.isDeclined;
    },
  });
  expect(cloud.routes.delete("blog.example.com/*")).toBe(true);
  return {
    ...result,
    said: result.lines.join("\n"),
    left: [...patternsIn(cloud), ...(worker.workersDev ? [DEV] : [])],
  };
}

test.each<[string, Situation, string[]]>([
  ["the routes in all zones", {}, [CONTROL]],
  ["only a host that is named", { hosts: ["shop.example.net"] }, [WWW, CONTROL]],
  ["a custom domain that is named", { attached: ["new.example.com", CONTROL], hosts: ["new.example.com"] }, [CONTROL]],
  ["no route of the control host", { attached: [WWW, `${CONTROL}/*`] }, [`${CONTROL}/*`]],
  ["a wildcard, but not the control host under it", { attached: ["*.example.com/*"] }, [`${CONTROL}/*`]],
  ["the site of an earlier release without a configuration", { live: {} }, [CONTROL]],
  [
    "the site of an earlier release, by a broken configuration",
    {
      live: {},
      attached: [WWW, `${CONTROL}/*`],
      configuration: `// controlHost: "www.example.com"\n{ controlHost: '${CONTROL}',`,
    },
    [`${CONTROL}/*`],
  ],
  ["routes that are kept in the dashboard", { routes: [], configuration: `controlHost: "${CONTROL}"` }, [CONTROL]],
  ["nothing a second time", { attached: [CONTROL] }, [CONTROL]],
])("it removes %s", async (_, situation, left) => {
  expect(await undeployed(situation)).toMatchObject({ kind: "ended", remaining: [], left });
});

test.each<[string, Situation, RegExp]>([
  ["the person declines", { isDeclined: true }, /^Nothing was changed/],
  ["the Worker is not Meridian", { live: { script: "other" } }, /no Meridian named cdn/],
  ["the Worker is another project's", { routes: ["blog.example.net/*"] }, /undeploy shop.example.net www.example.com/],
  ["a host is misspelled", { hosts: ["www.example.com", "shop.example.com"] }, /shop.example.com is no host/],
  ["the control host is named", { hosts: [CONTROL] }, /is no host of the site/],
  ["the routes cannot be read", { forbidden: /routes/ }, /did not list the routes/],
])("nothing changes if %s", async (_, situation, words) => {
  const said = expect.stringMatching(words);
  expect(await undeployed(situation)).toMatchObject({ kind: "refused", said, left: [WWW, SHOP, CONTROL] });
});

test("a route that Cloudflare keeps is named", async () => {
  const said = expect.stringContaining(`${SHOP} STILL LEADS to Meridian (Authentication error`);
  expect(await undeployed({ forbidden: /^DELETE \/zones\/partial/ })).toMatchObject({
    removed: [WWW],
    remaining: [SHOP],
    said,
  });
});

test("a site that is a custom domain stays online, with the command that removes it", async () => {
  const { said, left } = await undeployed({ attached: ["new.example.com", CONTROL] });
  expect([said, left]).toEqual([expect.stringContaining("undeploy new.example.com"), ["new.example.com", CONTROL]]);
});

const AS_CONTROL_HOST = { variables: { MERIDIAN_DEPLOYED_CONTROL_HOST: DEV } };
const [READING, CLOSING] = [/^GET \/workers\/cdn$/, /^POST .*subdomain/];

test.each<[string, Situation, string[], RegExp]>([
  ["it is the only host", { attached: [] }, [], /stays public.*undeploy cdn.team.workers.dev$/],
  ["the file says that it is off", { attached: [WWW], settings: { workers_dev: false } }, [WWW], /stays public/],
  ["it is staging's", { attached: [], settings: { environment: "staging" } }, [], /undeploy .*--env staging/],
  ["Cloudflare refuses to close it", { attached: [], hosts: [DEV], forbidden: CLOSING }, [], /STILL LEADS/],
])("the workers.dev name is reported as remaining if %s", async (_, situation, removed, words) => {
  const result = await undeployed({ ...situation, isOnWorkersDev: true });
  expect(result).toMatchObject({ removed, remaining: [DEV], left: [DEV], said: expect.stringMatching(words) });
});

test("a workers.dev name that is named is closed, and the routes stay", async () => {
  const result = await undeployed({ isOnWorkersDev: true, hosts: [DEV], settings: { workers_dev: true } });
  expect(result).toMatchObject({ removed: [DEV], remaining: [], left: [WWW, SHOP, CONTROL] });
  expect(result.said).toMatch(/^Closed .*\n.*workers_dev = false/);
});

test.each<[string, Situation, RegExp]>([
  ["the person declines", { isDeclined: true }, /^Nothing was changed/],
  ["it is the control host", { live: AS_CONTROL_HOST }, /is no host of the site/],
  ["it is misspelled", { hosts: ["cdn.other.workers.dev"] }, /It has: cdn.team.workers.dev/],
  ["it cannot be read", { forbidden: READING }, /did not say whether/],
])("the workers.dev name is not closed if %s", async (_, situation, words) => {
  const result = await undeployed({ attached: [], isOnWorkersDev: true, hosts: [DEV], ...situation });
  expect(result).toMatchObject({ kind: "refused", left: [DEV], said: expect.stringMatching(words) });
});

test.each<[string, Situation]>([
  ["it is the control host", { live: AS_CONTROL_HOST }],
  ["only another host is named", { hosts: ["www.example.com"] }],
])("an open workers.dev name is no failure if %s", async (_, situation) => {
  const result = await undeployed({ ...situation, attached: [WWW], isOnWorkersDev: true });
  expect(result).toMatchObject({ removed: [WWW], remaining: [], left: [DEV] });
});

test.each([
  [true, ["cdn.*.workers.dev"]],
  [false, []],
])(
  "routes are removed although the workers.dev name cannot be read, and workers_dev = %s decides what remains",
  async (workers_dev, remaining) => {
    const result = await undeployed({ forbidden: READING, settings: { workers_dev } });
    expect(result).toMatchObject({ remaining, left: [CONTROL], said: expect.stringContaining("did not say whether") });
  },
);
