// The parts of a page view that need no network: which files it loads, how its time adds up, and who visits first.

import { describe, expect, it } from "vitest";
import { millis } from "../../../config/runtime/units.ts";
import { LATENCY_LIMITS } from "../../../control-plane/latency/limits.ts";
import { observe } from "../../../control-plane/latency/observation.ts";
import { filesOfPage, nameOfFile } from "../../../control-plane/latency/page-files.ts";
import { filesAtOnce, type ViewConnection, viewPage } from "../../../control-plane/latency/page-view.node.ts";
import { planFirstVisitors } from "../../../control-plane/latency/plan.ts";
import { Collector } from "../../../control-plane/latency/summary.ts";

describe("the files of a page", () => {
  const filesOf = (body: string) =>
    filesOfPage(
      { status: 200, headers: { "content-type": "text/html" }, setCookies: [], body, isWhole: true },
      new URL("https://site.example/docs/"),
    );

  it("are its own styles, scripts and pictures, each once, and no page or action", () => {
    const { files, notes } =
      filesOf(`<link rel=stylesheet href=a.css?v=2><script src=/b.js></script><img src=/c.png><img src=/c.png#x>
      <a href=/next>Next</a><img src=https://other.example/d.png><img src=/logout>`);
    expect(files).toEqual([
      { path: "/docs/a.css?v=2", destination: "style" },
      { path: "/b.js", destination: "script" },
      { path: "/c.png", destination: "image" },
    ]);
    expect(notes).toEqual(["Left out: 1 file on other hosts.", "Left out: 1 file whose URL looks like an action."]);
  });

  it("are limited in number", () => {
    const { files, notes } = filesOf(
      Array.from({ length: LATENCY_LIMITS.pageFiles + 1 }, (_, n) => `<img src=/${n}.png>`).join(""),
    );
    expect(files).toHaveLength(LATENCY_LIMITS.pageFiles);
    expect(notes).toEqual(["Left out: 1 file after the first 50."]);
  });

  it("are named without a query or a header's value", () => {
    expect(nameOfFile("/u/s3cr%2Bt/a.png?key=1", { cookie: "a=1; id=s3cr+t" })).toBe("/u/…/a.png");
  });
});

describe("a page view", () => {
  /** A request for `/30` takes 30 ms, and one for `/gone` fails. */
  const connection: ViewConnection = {
    probe: async (target) =>
      target === "/gone"
        ? { kind: "failed", reason: "status 404" }
        : {
            kind: "responded",
            observation: observe(200, {}),
            timeToFirstByte: millis(1),
            timeToLastByte: millis(Number(target.slice(1))),
          },
  };
  const request = (target: string) => ({ name: target, target, headers: {} });
  const view = (...files: string[]) => viewPage([connection, connection], request("/100"), files.map(request));

  it("lasts for the page and then for its busiest connection, and the report names its slowest file", async () => {
    const collector = new Collector([{ name: "here" }]);
    collector.add({ place: 0, kind: "warm", round: 1, sequence: 0 }, await view("/30", "/40", "/20"));
    const series = collector.reports()[0]?.series.warm;
    expect(series).toMatchObject({ count: 1, times: [150], pageView: { p50: 150 }, statuses: { 200: 4 } });
    expect(series?.slowestFile).toEqual({ path: "/40", p50: 40 });
  });

  it("fails if one of its files does", async () => {
    expect(await view("/30", "/gone")).toEqual({ kind: "failed", reason: "/gone: status 404" });
  });

  it("loads six files at once over http, and all over https", () => {
    expect(["http://a", "https://a"].map((server) => filesAtOnce(server, 20))).toEqual([6, 20]);
  });
});

describe("first visitors", () => {
  it("share an empty cache only with visitors of other regions", () => {
    expect(planFirstVisitors(["weur", "apac", "enam", "apac"], 4)).toEqual([
      { earlier: 1, visitors: [0, 2] },
      { earlier: 0, visitors: [1] },
      { earlier: 0, visitors: [3] },
    ]);
  });

  it("follow a place that is not measured if they must, and nobody in a single region", () => {
    expect(planFirstVisitors(["apac", "apac", "weur"], 1)).toEqual([{ earlier: 2, visitors: [0] }]);
    expect(planFirstVisitors(["apac", "apac"], 1)).toEqual([{ earlier: undefined, visitors: [0] }]);
  });
});
