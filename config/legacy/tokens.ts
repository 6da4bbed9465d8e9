// Release 5392365 stored a local run's API tokens in a file of the state folder. The launcher hands them to the hubs
// (control-plane/local/state/import-tokens.node.ts), where they are listed, rotated and revoked like any other.

import { type EpochMillis, epochMillis } from "../runtime/units.ts";

/** A list of records, as in the secret API_TOKENS. It is also the tokens' creator in the audit log. */
export const TOKEN_FILE = "tokens.json";

/** These tokens never expired, but hubs need a time. */
export const NO_EXPIRY: EpochMillis = epochMillis(Date.UTC(9999, 0, 1));

/** Where a local region's control port takes one of them from the launcher. */
export const TOKEN_IMPORT_PATH = "/import-token";
