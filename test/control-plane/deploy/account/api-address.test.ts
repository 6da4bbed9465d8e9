// Which of Cloudflare's APIs gets the token. Only the choice is tested, so nothing is sent.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { apiAddress } from "../../../../control-plane/deploy/account/account.node.ts";

const REGION = "CLOUDFLARE_COMPLIANCE_REGION";
const VARIABLES = [REGION, "WRANGLER_API_ENVIRONMENT", "CLOUDFLARE_API_BASE_URL", "CF_API_BASE_URL"];

beforeEach(() => {
  for (const name of VARIABLES) vi.stubEnv(name, undefined);
});
afterEach(() => vi.unstubAllEnvs());

function addressWith(variables: Record<string, string>, compliance_region?: string) {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  return apiAddress({ compliance_region });
}

test.each<[Record<string, string>, string | undefined, string]>([
  [{}, undefined, "https://api.cloudflare.com/client/v4"],
  [{}, "fedramp_high", "https://api.fed.cloudflare.com/client/v4"],
  [{ [REGION]: "fedramp_high" }, undefined, "https://api.fed.cloudflare.com/client/v4"],
  [{ [REGION]: "fedramp-high" }, undefined, "https://api.fed.cloudflare.com/client/v4"],
  [{ WRANGLER_API_ENVIRONMENT: "staging" }, undefined, "https://api.staging.cloudflare.com/client/v4"],
  [{ CLOUDFLARE_API_BASE_URL: "http://127.0.0.1:1/v4" }, "fedramp_high", "http://127.0.0.1:1/v4"],
])("the variables %j and the region %s choose %s", (variables, region, value) => {
  expect(addressWith(variables, region)).toEqual({ kind: "value", value });
});

test.each([
  ["is misspelt", "fedramp", undefined],
  ["contradicts the file", "public", "fedramp_high"],
])("a compliance region that %s gives no address, and the error names the variable", (_, variable, region) => {
  const failure = { kind: "failed", detail: expect.stringContaining(REGION) };
  expect(addressWith({ [REGION]: variable }, region)).toMatchObject(failure);
});
