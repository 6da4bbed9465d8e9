// The origins with `replicas` in a version of the configuration, and their lines in `status`. What an outage means
// depends on the server's role, which the regions' reports do not have.

import * as z from "zod";
import type { VersionId } from "../../config/runtime/version.ts";
import { ROUTES } from "../api/routes.ts";
import type { ApiClient } from "./client.node.ts";

/** The replicas of each primary. */
export type Replicas = Readonly<Record<string, readonly string[]>>;

const versionSchema = z.object({
  origins: z.record(z.string(), z.object({ replicas: z.array(z.string()).optional() })),
});

/** Reads each primary origin's replicas from a version; undefined if the version cannot be read. */
export async function readReplicas(client: ApiClient, id: VersionId): Promise<Replicas | undefined> {
  const result = await client.call(ROUTES.version, { parameters: { id } });
  const origins = result.kind === "response" ? versionSchema.safeParse(result.value).data?.origins : undefined;
  return (
    origins &&
    Object.fromEntries(Object.entries(origins).flatMap(([name, { replicas }]) => (replicas ? [[name, replicas]] : [])))
  );
}

/**
 * Returns one line of `status` for each primary origin. The line lists the replicas, and the consequences if a server
 * is `down`.
 */
export const replicaLines = (all: Replicas, down: readonly string[]): string[] =>
  Object.entries(all).map(([primary, replicas]) =>
    [
      `Replicas of ${primary}: ${replicas.join(", ")}.`,
      ...replicas
        .filter((name) => down.includes(name))
        .map((name) => `The reads of ${name} go to the next nearest server.`),
      ...(down.includes(primary)
        ? [`They cannot replace ${primary} for writes, or for pages that were purged or changed in the last minute.`]
        : []),
    ].join(" "),
  );
