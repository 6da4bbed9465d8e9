// The types of the API's messages, derived from its schemas. `build.node.ts` prints the same types from the same
// schemas, so that users of the package need neither these files nor zod. There they have the names of the OpenAPI
// document's components.

import type { z } from "zod";
import type { explanationSchema } from "../api/observe/explanation.ts";
import type { Given } from "../api/route.ts";
import type { ROUTES } from "../api/routes.ts";
import type { dryRunSchema, problemSchema, receiptSchema, regionListSchema } from "../api/schemas.ts";

type Routes = typeof ROUTES;
type PurgeOrder = Given<Routes["purge"]>["body"];
type PrefetchOrder = Omit<Given<Routes["prefetch"]>["body"], "skip">;
type ExplainQuestion = Given<Routes["explain"]>["query"];
type ReceiptAnswer = z.output<typeof receiptSchema>;
type DryRunAnswer = z.output<typeof dryRunSchema>;
type RegionsAnswer = z.output<typeof regionListSchema>;
type ExplanationAnswer = z.output<typeof explanationSchema>;
type ProblemAnswer = z.output<typeof problemSchema>;

export type { PrefetchResult } from "../api/prefetch/lines.ts";
export type {
  DryRunAnswer as DryRun,
  ExplainQuestion as ExplainRequest,
  ExplanationAnswer as Explanation,
  PrefetchOrder as PrefetchRequest,
  ProblemAnswer as Problem,
  PurgeOrder as PurgeRequest,
  ReceiptAnswer as Receipt,
  RegionsAnswer as RegionList,
};
