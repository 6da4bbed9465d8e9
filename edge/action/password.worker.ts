// Compares the password in `Authorization` with a secret (RFC 7617). Any user name is accepted.
// The platform compares the two HMACs in constant time, so the time reveals no part of the secret.

import { type Environment, secretNamed } from "../../config/rpc/environment.worker.ts";
import { makeMac, verifyMac } from "../../config/rpc/peer-signature.worker.ts";
import type { BeforePorts } from "./before.ts";

/**
 * Creates the password check for the secrets in `env`. The password and the secret are normalized to NFC (RFC 7617
 * section 2.1), which some clients omit.
 */
export const passwordCheck =
  (env: Environment): BeforePorts["checkPassword"] =>
  async (secretName, authorization) => {
    const [secret, given] = [secretNamed(env, secretName), passwordIn(authorization)];
    if (secret === undefined) return "no-key";
    if (given === undefined) return "wrong";
    const mac = await makeMac(env.CLUSTER_KEY, given.normalize());
    return (await verifyMac(env.CLUSTER_KEY, secret.normalize(), mac)) ? "right" : "wrong";
  };

function passwordIn(authorization: string): string | undefined {
  const encoded = /^basic +([a-z\d+/]+)={0,2}$/i.exec(authorization)?.[1];
  if (encoded === undefined || encoded.length % 4 === 1) return undefined;
  const latin1 = /:(.*)/s.exec(atob(encoded))?.[1];
  if (latin1 === undefined) return undefined;
  const utf8 = new TextDecoder().decode(Uint8Array.from(latin1, (character) => character.charCodeAt(0)));
  // Some clients ignore the challenge's charset, and send ISO 8859-1 (RFC 7617 appendix B.2).
  return utf8.includes("\ufffd") ? latin1 : utf8;
}
