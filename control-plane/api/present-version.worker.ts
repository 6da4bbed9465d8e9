// Reads versions of the configuration from the hubs: one by its id, and the one in use.

import { COMPILED, type VersionContent, type VersionId } from "../../config/runtime/version.ts";
import type { Config } from "../../config/schema/schema.ts";
import { configOfVersion, settingsText } from "../../config/version/settings.ts";
import type { KnownVersion, RolloutState } from "../hub/rollout/messages.ts";
import { callHubs, problemOf } from "./nodes.worker.ts";
import type { ControlPorts } from "./ports.worker.ts";
import { type Result, refusedFor } from "./problems.ts";

/** A version of the configuration with its settings. Version 0, which is compiled into the Worker, has no author. */
export type VersionText = VersionContent & Pick<KnownVersion, "id"> & Partial<KnownVersion>;

export async function contentOf(ports: ControlPorts, id: VersionId): Promise<Result<VersionText>> {
  if (id === COMPILED)
    return { kind: "value", value: { id, settings: settingsText(ports.writtenConfig), kept: {}, neverCached: [] } };
  const result = await callHubs<KnownVersion>(ports, ports.ownRegion, { path: `/versions/${encodeURIComponent(id)}` });
  return result.kind === "response" ? { kind: "value", value: result.body } : refusedFor(problemOf(result));
}

/** Reads the stable version of the configuration, which all regions use except a canary. */
export async function presentVersion(ports: ControlPorts): Promise<Result<VersionText>> {
  const state = await callHubs<RolloutState>(ports, ports.ownRegion, { path: "/rollout" });
  return state.kind === "response" ? contentOf(ports, state.body.settled) : refusedFor(problemOf(state));
}

/** The stable version's configuration; undefined if no hub responds, or if it is invalid for this deployment. */
export async function presentConfig(ports: ControlPorts): Promise<Config | undefined> {
  const present = await presentVersion(ports);
  if (present.kind === "problem") return undefined;
  const result = configOfVersion(ports.config, present.value.id, present.value);
  return result.kind === "valid" ? result.config : undefined;
}
