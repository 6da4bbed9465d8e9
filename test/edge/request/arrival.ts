// What a test needs before the edge can admit a request: a valid configuration, a normalized URL and an arrival. Invalid
// input throws, so a test of a refusal calls `validate`, `normalizeUrl` or `admit` itself.

import { normalizeUrl } from "../../../config/runtime/url/normal-url.ts";
import type { Config } from "../../../config/schema/schema.ts";
import { validate } from "../../../config/schema/validate.ts";
import { HeadersList } from "../../../edge/http/headers-list.ts";
import { type Admitted, type Arrival, admit } from "../../../edge/request/admit.ts";

/** The configuration with its defaults. */
export function validConfig(input: unknown): Config {
  const checked = validate(input);
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.errors));
  return checked.config;
}

export function normalUrl(written: string): string {
  const normal = normalizeUrl(written);
  if (normal.kind === "invalid") throw new Error(normal.detail);
  return normal.url;
}

/** By default a GET without headers, from an unknown place, at the edge of a local run in weur. */
export const arrivalOf = (config: Config, url: string, more: Partial<Arrival> = {}): Arrival => ({
  method: "GET",
  url,
  headers: new HeadersList(),
  cf: undefined,
  assertedAddress: undefined,
  local: true,
  region: "weur",
  recordOf: () => undefined,
  config,
  ...more,
});

export function admittedOf(...arrival: Parameters<typeof arrivalOf>): Admitted {
  const admitted = admit(arrivalOf(...arrival));
  if (admitted.kind === "refused") throw new Error(`${admitted.code}: ${admitted.detail}`);
  return admitted;
}
