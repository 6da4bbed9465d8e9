// The types of the API's messages, derived from its schemas. `build.node.ts` prints the same types from the same
// schemas, so that users of the package need neither these files nor zod. There they have the names of the OpenAPI
// document's components.

import type { z } from "zod";
import type { explanationSchema } from "../api/observe/explanation.ts";
import type { Given } from "../api/route.ts";
import type { ROUTES } from "../api/routes.ts";
import type { dryRunSchema, problemSchema, receiptSchema, regionListSchema } from "../api/schemas.ts";

type Routes = typeof ROUTES;
export type PurgeRequest = Given<Routes["purge"]>["body"];
export type PrefetchRequest = Omit<Given<Routes["prefetch"]>["body"], "skip">;
export type ExplainRequest = Given<Routes["explain"]>["query"];
export type Receipt = z.output<typeof receiptSchema>;
export type DryRun = z.output<typeof dryRunSchema>;
export type RegionList = z.output<typeof regionListSchema>;
export type Explanation = z.output<typeof explanationSchema>;
export type Problem = z.output<typeof problemSchema>;

export type { PastRequestsQuery, PastRequestsResponse as PastRequests } from "../api/observe/past-requests.ts";
export type { PrefetchResult } from "../api/prefetch/lines.ts";
