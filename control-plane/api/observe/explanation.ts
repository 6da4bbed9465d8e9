// The response of `GET /v1/explain`, as the OpenAPI document names it.

import type * as z from "zod";
import { explanationShape } from "../../../config/runtime/explain/explanation-schema.ts";
import { EXAMPLES } from "../examples.ts";

export const explanationSchema = explanationShape.meta({ id: "Explanation", example: EXAMPLES.explanation });

export type ApiExplanation = z.output<typeof explanationSchema>;
