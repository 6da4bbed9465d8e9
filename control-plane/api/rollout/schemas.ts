// Schemas of the API's requests and responses about versions of the configuration. The settings themselves are
// described by the configuration's own schema (docs/reference/settings.md), and checked by it.

import * as z from "zod";
import { REGION_IDS } from "../../../config/runtime/geo/regions.ts";
import { isPlain } from "../../../config/runtime/text/printable.ts";
import { COUNTS_LATE, ROLLOUT_LIMITS, shortestCanary } from "../../hub/rollout/limits.ts";
import { EXAMPLES } from "../examples.ts";
import { missPathsSchema } from "../observe/miss-paths-schema.ts";

/** The maximum number of URLs that one preview compares under two configuration versions. */
export const PREVIEW_URLS = 200;

const region = z.enum(REGION_IDS);
const instant = z.iso.datetime();
const version = z.string().meta({ description: '"0" is the compiled configuration', example: "weur.k3f9x2.18" });
const settings = {
  origins: z.record(z.string(), z.unknown()).meta({ description: "As in meridian.config.ts" }),
  routes: z.array(z.unknown()).meta({ description: "As in meridian.config.ts" }),
  actions: z.record(z.string(), z.unknown()).optional().meta({
    description: "Those of the whole site. A request without this member keeps the present ones, and `{}` removes them",
  }),
};
// The audit log shows the comment, so a line feed in it would look like another entry.
const comment = z.string().min(1).max(200).refine(isPlain, "must be one line without control characters").optional();
const { min, max, default: usual } = ROLLOUT_LIMITS.canarySeconds;

export const versionBodySchema = z
  .strictObject({
    ...settings,
    comment,
    canary: z
      .union([region, z.literal("none")])
      .optional()
      .meta({
        description: "The canary region; by default the quietest with enough successful requests, or else the busiest",
      }),
    trialSeconds: z
      .number()
      .min(min)
      .max(max)
      .default(usual)
      .meta({
        description: `The canary's duration. A deployment raises it to at least ${shortestCanary(COUNTS_LATE.deployed)}`,
      }),
  })
  .meta({ id: "NewVersion", example: EXAMPLES.newVersion });

export const previewBodySchema = z
  .strictObject({
    ...settings,
    urls: z
      .array(z.url({ protocol: /^https?$/ }))
      .min(1)
      .max(PREVIEW_URLS)
      .optional()
      .meta({ description: "By default the most requested URLs of the last minutes" }),
  })
  .meta({ id: "PreviewRequest", example: EXAMPLES.previewRequest });

export const rollbackBodySchema = z
  .strictObject({
    to: version.optional().meta({ description: "By default the version before the latest one" }),
    comment,
  })
  .meta({ id: "RollbackRequest", example: { to: "0" } });

const changedUrlSchema = z.strictObject({
  url: z.string(),
  changes: z.array(
    z.strictObject({ of: z.enum(["route", "key", "ttl", "origin", "answer"]), from: z.string(), to: z.string() }),
  ),
});

export const previewSchema = z
  .strictObject({
    checked: z.int().min(0).meta({ description: "URLs that were compared" }),
    changed: z.array(changedUrlSchema),
  })
  .meta({ id: "Preview", description: "What a version would change for URLs", example: EXAMPLES.preview });

export const versionSchema = z
  .strictObject({
    id: version,
    at: instant.optional(),
    by: z.string().optional(),
    comment: z.string().optional(),
    replaces: version.optional(),
    ...settings,
  })
  .meta({ id: "Version", description: "A version with its settings; it never changes", example: EXAMPLES.version });

const shares = z.strictObject({
  requests: z.number(),
  errorRatio: z
    .number()
    .nullable()
    .meta({ description: "Responses with a status of 400 or more; null without requests" }),
});

export const configStateSchema = z
  .strictObject({
    version: version.meta({ description: "The stable version, outside any canary" }),
    written: version.optional().meta({ description: "The version that this request wrote, if it wrote one" }),
    fixedSettings: z
      .record(z.string(), z.string())
      .optional()
      .meta({ description: "A digest of each setting that only a deployment changes" }),
    regions: z.array(
      z.strictObject({
        region,
        version: version.optional(),
        state: z.enum(["in-force", "changing", "kept", "unreachable"]).meta({
          description:
            "in-force: every request is handled under it; changing: some may be handled under the one before for seconds; kept: this region cannot use the one that was decided",
        }),
        reason: z.string().optional(),
        inForceAt: instant.optional().meta({ description: "When it took effect, or is expected to" }),
      }),
    ),
    trial: z
      .strictObject({
        region,
        version,
        since: instant,
        seconds: z.number(),
        counted: z.strictObject({ region: shares, others: shares }).optional().meta({
          description:
            "Since the canary began, without a rule's redirects and preflights; absent until the region has read the counts",
        }),
      })
      .optional(),
    versions: z.array(
      z.strictObject({ id: version, at: instant, by: z.string(), comment: z.string().optional(), replaces: version }),
    ),
    changes: z
      .array(
        z.strictObject({
          at: instant,
          region,
          version,
          by: z.string(),
          reason: z.string().optional(),
          isTrial: z.literal(true).optional(),
        }),
      )
      .meta({ description: "Which region used which version from when, newest first" }),
    missPaths: missPathsSchema.optional(),
  })
  .meta({ id: "ConfigState", example: EXAMPLES.configState });

export type ConfigState = z.output<typeof configStateSchema>;
export type Preview = z.output<typeof previewSchema>;
