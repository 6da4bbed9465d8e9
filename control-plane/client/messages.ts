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
type ReceiptResponse = z.output<typeof receiptSchema>;
type DryRunResponse = z.output<typeof dryRunSchema>;
type RegionsResponse = z.output<typeof regionListSchema>;
type ExplanationResponse = z.output<typeof explanationSchema>;
type ProblemResponse = z.output<typeof problemSchema>;

export type { PastRequestsQuery, PastRequestsResponse as PastRequests } from "../api/observe/past-requests.ts";
export type { PrefetchResult } from "../api/prefetch/lines.ts";
export type {
  DryRunResponse as DryRun,
  ExplainQuestion as ExplainRequest,
  ExplanationResponse as Explanation,
  PrefetchOrder as PrefetchRequest,
  ProblemResponse as Problem,
  PurgeOrder as PurgeRequest,
  ReceiptResponse as Receipt,
  RegionsResponse as RegionList,
};
