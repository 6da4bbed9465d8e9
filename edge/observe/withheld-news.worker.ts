// Logs the fields that an origin varies on and is not sent, once per isolate.

import { log } from "../../config/log.worker.ts";
import { WithheldNews } from "./withheld-news.ts";

const withheldNews = new WithheldNews();

/** Logs newly withheld fields, once per isolate, and returns the names under which they are counted. */
export function reportWithheld(route: string, fields: readonly string[]): readonly string[] {
  const { counted, news } = withheldNews.of(route, fields);
  if (news.length > 0) log("warn", "an origin varies on fields that it is not sent", { route, varyWithheld: news });
  return counted;
}
