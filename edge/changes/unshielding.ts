// A shard's part in notifying a region of a change before its shields. The hub first lists the URLs as unshielded
// (control-plane/hub/unshielded-urls.ts), and then the shards delete their responses. In the other order, a shard could
// fetch the old response from a shield in between.

import { type Bucket, takeFrom } from "../../config/runtime/time/token-bucket.ts";
import type { EpochMillis } from "../../config/runtime/units.ts";
import type { ChangeCount } from "../../control-plane/purge/changes.ts";
import { scopeHash } from "../../control-plane/purge/recent-purges.ts";
import type {
  ReshieldRequest,
  ReshieldResponse,
  UnshieldRequest,
  UnshieldResponse,
} from "../../control-plane/purge/wire.ts";

/** Each change costs the hub two rows, and two messages to each lease holder. Further POSTs wait for the shields. */
export const UNSHIELD_RATE = { burst: 20, perSecond: 10 } as const;

export interface UnshieldingPorts {
  readonly now: () => EpochMillis;
  /** A URL's canonical forms under other versions of the configuration. */
  readonly otherUrls: (url: string) => readonly string[];
  /** Both reject if the hub does not respond in time, or is of a release that lacks the list. */
  readonly unshield: (request: UnshieldRequest) => Promise<UnshieldResponse>;
  readonly reshield: (request: ReshieldRequest) => Promise<ReshieldResponse>;
}

const NOT_LISTED: UnshieldResponse = { v: 1, isInForce: false };

export class Unshielding {
  readonly #ports: UnshieldingPorts;
  #budget: Bucket | undefined;

  constructor(ports: UnshieldingPorts) {
    this.#ports = ports;
  }

  /** Has the hub list these canonical URLs. Never rejects. */
  async begin(urls: readonly string[]): Promise<UnshieldResponse> {
    const { now, otherUrls, unshield } = this.#ports;
    const { kind, bucket } = takeFrom(this.#budget, UNSHIELD_RATE, now());
    this.#budget = bucket;
    if (kind === "refused") return NOT_LISTED;
    const scopes = new Set(urls.flatMap((url) => [url, ...otherUrls(url)]).map((url) => scopeHash("url", url)));
    return unshield({ v: 1, scopes: [...scopes] }).catch(() => NOT_LISTED);
  }

  /** The shields have the change. Returns whether its URLs are known to have been listed until now. Never rejects. */
  async end(mark: ChangeCount): Promise<boolean> {
    const response = await this.#ports.reshield({ v: 1, mark }).catch(() => undefined);
    return response?.wasListed === true;
  }
}
