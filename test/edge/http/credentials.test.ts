// Which request headers say who their client is. A route that forwards everything relies on the first list.

import { expect, test } from "vitest";
import { isCredential } from "../../../edge/http/credentials.ts";

test.each([
  "authorization",
  "x-authorization",
  "x-api-key",
  "x-auth",
  "x-auth-token",
  "x-auth-request-email",
  "x-auth-roles",
  "x-goog-authenticated-user-id",
  "x-session",
  "x-session-id",
  "x-sessionid",
  "private-token",
  "cf-access-jwt-assertion",
  "x-hasura-admin-secret",
  "x-version-token",
  "x-auth-account",
])("%s is a credential", (name) => expect(isCredential(name)).toBe(true));

test.each([
  "npm-auth-type",
  "x-auth-method",
  "x_auth_scheme",
  "x-session-duration",
  "x-token-type",
  "x-author",
  "x-forwarded-authority",
  "cmcd-session",
])("%s is none, although its name mentions one", (name) => expect(isCredential(name)).toBe(false));
