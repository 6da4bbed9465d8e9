// Which slow tests belong to which folder or page, for `npm run test:changed -- --slow`. A path has the tests of its longest entry.
// An entry names the tests that are about its folder, not all that run its code: CI runs those. With `npm test`, each
// entry should take less than ten minutes. Invariant: every slow test has an entry, or mirrors its folder (selection.test.ts).

const scenarios = (names: string): string[] => below("scenario", names);
const platform = (names: string): string[] => below("platform", names);
const sites = (names: string): string[] => below("sites", names);
const below = (folder: string, names: string): string[] => names.split(" ").map((name) => `${folder}/${name}`);

const DASHBOARD = scenarios("dashboard dashboard-live dashboard-site dashboard-views");
const OWN_CODE = [
  ...scenarios("local/own-code local/own-bindings own-bindings like-wrangler earlier-workers"),
  "package/edits",
  "package/libraries",
];

/** Test files by the beginning of a changed path. A name is a path below `test/`, without its endings. */
export const TESTS_OF_FOLDERS: Readonly<Record<string, readonly string[]>> = {
  "config/": [...scenarios("guides rollout upgrade"), "platform/scenarios"],
  "config/deployment/": ["package/wrangler-file", "package/guide", "tidy/deploy"],
  "config/examples/": ["package/examples", "package/libraries", "platform/own-code"],
  "config/own-worker/": ["package/install"],
  "config/runtime/metrics/": scenarios("alerts traces"),
  "config/runtime/stored/": scenarios("migrations upgrade restart"),
  "config/runtime/telemetry/": scenarios("traces"),
  "config/runtime/world/": scenarios("places local/data-centres"),

  "control-plane/": [...scenarios("control-plane"), "platform/scenarios"],
  "control-plane/api/": scenarios("control-plane one-cdn drain local/tokens"),
  "control-plane/api/compat/": scenarios("compat"),
  "control-plane/api/prefetch/": scenarios("prefetch"),
  "control-plane/api/refill/": ["platform/refill", "sites/deployments"],
  "control-plane/api/rollout/": scenarios("rollout region-shards"),
  "control-plane/chaos/": scenarios("local/chaos"),
  "control-plane/cli/": scenarios("local/up local/closed-output local/tokens one-cdn top-cookies"),
  "control-plane/client/": ["scenario/client-package", ...sites("api next wordpress-plugin")],
  "control-plane/cost/": ["cost/current", "cost/quiet-site"],
  "control-plane/dashboard/": DASHBOARD,
  "control-plane/deploy/": ["package/guide", "package/first-deployment", "package/failed-deployment"],
  "control-plane/doctor/": [...scenarios("local/doctor local/doctor-site"), ...platform("doctor origin-times")],
  "control-plane/hub/": [
    ...scenarios("hub complete durability idle"),
    "platform/gossip",
    "sim/gossip-scale",
    "sim/idle",
  ],
  "control-plane/hub/rollout/": scenarios("rollout long-lease"),
  "control-plane/init/": [
    "package/tutorial",
    "scenario/differential",
    ...sites("better-auth cached-pages django express gitit nginx wordpress-alone"),
  ],
  "control-plane/input/": scenarios("prefetch local/tokens"),
  "control-plane/latency/": scenarios("latency-page local/tools-by-place"),
  "control-plane/lists/": scenarios("prefetch"),
  "control-plane/local/": [
    ...scenarios("local/busy-edge local/check-origins local/data-centres local/door local/held-ports local/launcher"),
    ...scenarios("local/link local/silent-edge local/stalled-regions local/up hostile-requests upgrade wrangler-dev"),
    "package/edits",
  ],
  "control-plane/local/bundle/": OWN_CODE,
  "control-plane/local/own-code/": OWN_CODE,
  "control-plane/local/watch/": ["scenario/local/up", "package/edits"],
  "control-plane/membership/": [...scenarios("hub drain"), "sim/gossip-scale"],
  "control-plane/meter/": [...scenarios("control-plane top-cookies idle"), "cost/current", "cost/counts"],
  "control-plane/monitoring/": scenarios("alerts"),
  "control-plane/operations/": scenarios("local/tokens one-cdn rollout"),
  "control-plane/package/": ["scenario/own-node", "package/install"],
  "control-plane/purge/": [...scenarios("complete durability one-cdn"), "platform/tags", "sim/exhaustive"],
  "control-plane/relay/": ["platform/purges", "sites/mediawiki"],
  "control-plane/site/": ["scenario/local/doctor-site", "package/tutorial", ...sites("express nginx")],
  "control-plane/testing/": [...scenarios("advance test-api own-bindings"), "package/tutorial", "package/cache-tests"],

  "docs/reference/cache-tests.md": ["package/cache-tests"],
  "docs/reference/deploying.md": ["scenario/guides", "package/guide", "package/first-deployment"],
  "docs/reference/migration.md": ["scenario/guides", "sites/mediawiki"],
  "docs/reference/own-code.md": ["package/examples", "package/libraries"],
  "docs/reference/recipes.md": ["scenario/guides", ...sites("api deployments graphql images nginx")],
  "docs/guide/": ["package/tasks"],
  "docs/guide/site-rules.md": ["package/tasks", "sites/staging"],
  "docs/guide/images.md": ["package/tasks", "sites/resized-images"],
  "docs/guide/tutorial.md": ["package/tutorial"],
  "docs/guide/video.md": ["package/tasks", "sites/video"],

  "edge/": [...scenarios("overload memory"), ...platform("scenarios objects clock")],
  "edge/advice/": [...scenarios("top-cookies local/doctor-site test-api"), ...sites("gitit laravel tiddlywiki")],
  "edge/action/": scenarios("actions guides site-actions waiting-room"),
  "edge/body/": [...scenarios("abandoned compression one-cdn memory"), "platform/scenarios"],
  "edge/changes/": [...scenarios("one-cdn own-writes"), "sites/react-router"],
  "edge/coalescing/": [...scenarios("abandoned sharing one-cdn deploys"), "sim/exhaustive"],
  "edge/copies/": [...scenarios("complete long-lease"), "platform/store", "sim/exhaustive"],
  "edge/http/": [
    ...scenarios("conformance differential"),
    "fuzz/fuzz",
    ...platform("fields tags"),
    "sites/live-stream",
  ],
  "edge/images/": [...scenarios("images"), ...sites("resized-images"), "cost/images"],
  "edge/local/": scenarios("advance local/up local/data-centres own-bindings own-habits test-api"),
  "edge/observe/": [...scenarios("traces top-cookies"), "cost/current"],
  "edge/own-code/": [
    ...scenarios("own-code own-habits earlier-workers"),
    ...platform("own-code own-habits"),
    "package/examples",
  ],
  "edge/regions/": scenarios("places drain residency"),
  "edge/request/": [
    ...scenarios("one-cdn hostile-requests"),
    "platform/plain-http",
    "cost/changed-keys",
    ...sites("graphql sveltekit"),
  ],
  "edge/ring/": ["scenario/region-shards", "platform/hot-keys"],
  "edge/route/": scenarios("places guides residency"),
  "edge/segments/": ["scenario/large-objects", "platform/downloads", "cost/round-trips"],
  "edge/serve/": [
    ...scenarios("direct overload own-host one-cdn"),
    ...platform("loop outage scenarios"),
    "cost/fallback",
    "sites/socket-io",
  ],
  "edge/serve/explain/": scenarios("one-cdn local/tools-by-place"),
  "edge/serve/self-check/": scenarios("self-check"),
  "edge/shard/": [
    ...scenarios("compression deploys sharing"),
    ...platform("connections objects"),
    "sim/simulate",
    "cost/fallback",
    "sim/exhaustive",
  ],
  "edge/shard/coding/": ["scenario/compression", ...platform("coders compression")],
  "edge/shard/segments/": ["scenario/large-objects", "platform/downloads"],
  "edge/shard/shelf/": scenarios("restart upgrade"),
  "edge/sharing/": [
    ...scenarios("differential one-cdn sharing"),
    "platform/coders",
    "cost/popular-pages",
    "cost/slow-requests",
    ...sites("express wordpress"),
  ],
  "edge/store/": scenarios("memory restart"),
  "edge/tier/": [...scenarios("deploys one-cdn overload"), "platform/scenarios", "sim/simulate", "cost/frequent-edits"],
  "edge/upstream/": [
    ...scenarios("direct failover origin-failures"),
    ...platform("purges plain-http slow-objects"),
    "sites/postgres",
    "cost/slow-objects",
  ],
  "edge/version/": scenarios("rollout long-lease"),

  "origin/": [
    ...scenarios("failover healthy-origin host-names origin-failures own-code"),
    ...platform("connections loop plain-http"),
    "cost/fallback",
    "cost/overloaded-origin",
  ],
  "origin/object-path.ts": sites("seaweedfs"),
  "origin/s3.worker.ts": sites("seaweedfs"),

  "test/bench/log/": below("bench/log", "log wait"),
  "test/differential/": ["differential/checks"],
  "test/platform/fixture/": ["platform/rules"],
  "wrangler.toml": ["scenario/wrangler-dev", "package/wrangler-file"],
};
