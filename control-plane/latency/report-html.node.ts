// Builds the page of a latency report: reads the style and draws the land. It needs no network.

import { readFile } from "node:fs/promises";
import { worldOutline } from "../../config/runtime/geo/world-outline.node.ts";
import { packageFile } from "../package/locations.node.ts";
import { type ComparedRun, drawPage } from "./page.ts";
import type { LatencyReport } from "./report.ts";

const MAP = { width: 1060, height: 500 };

export async function reportHtml(report: LatencyReport, compared?: ComparedRun): Promise<string> {
  const style = await readFile(packageFile("control-plane/latency/page.css"), "utf8");
  return drawPage(report, { style, outline: worldOutline(MAP.width, MAP.height), map: MAP, compared });
}
