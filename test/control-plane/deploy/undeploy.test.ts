// What `undeploy` removes and keeps. The tests in test/package/ run the command itself.

import { expect, test } from "vitest";
import { undeploy } from "../../../control-plane/deploy/undeploy.node.ts";
import { attach, patternsIn, putVersion, servedAccount, type Uploaded, written } from "./served-account.node.ts";

const [WWW, SHOP, CONTROL] = ["www.example.com/*", "shop.example.net/*", "c.example.com"];

interface Situation {
  readonly attached?: readonly string[];
  /** Those of wrangler.toml. */
  readonly routes?: readonly string[];
  readonly live?: Uploaded;
  readonly configuration?: string;
  readonly hosts?: readonly string[];
  readonly isDeclined?: boolean;
  readonly forbidden?: RegExp;
}

async function undeployed(situation: Situation) {
  const { attached = [WWW, SHOP, CONTROL], routes = attached, configuration = "", hosts = [] } = situation;
  const { cloud, account, endLogin } = await servedAccount();
  putVersion(cloud, situation.live ?? { variables: { MERIDIAN_DEPLOYED_CONTROL_HOST: CONTROL } });
  attach(cloud, attached);
  attach(cloud, ["blog.example.com/*"], "blog");
  cloud.forbidden = situation.forbidden;
  const settings = { name: "cdn", routes: written(routes) };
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
  return { ...result, said: result.lines.join("\n"), left: patternsIn(cloud) };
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
