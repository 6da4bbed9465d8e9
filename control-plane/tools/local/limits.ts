// Limits of the local run: of its links, doors and processes.

import { KiB, MiB } from "../../../config/runtime/units.ts";

export const LOCAL_LIMITS = {
  /** Bytes in flight in each direction of an emulated connection: 150 ms at 28 MB/s, more than a shop needs. */
  linkBytes: 4 * MiB,
  /** When a packet that a link lost is sent again: the least that TCP waits on most systems. */
  retransmissionMillis: 200,
  /** Concurrent connections over one link: far more than workerd opens, so only a bug would reach it. */
  linkConnections: 4_096,
  /** How long a link waits for an origin's TLS handshake: less than the default wait for a response. */
  linkHandshakeMillis: 15_000,
  /** How long a connection beyond that may take to read its refusal. */
  refusedConnectionMillis: 1_000,
  /**
   * A request's line and fields at a door: more than `requestFieldBytes` and a URL, so that the edge rejects excess
   * itself, and less than the 128 KiB that workerd reads of a head.
   */
  doorRequestHeadBytes: 112 * KiB,
  /** An answer's status line and fields: `originHeaderBytes`, and the fields that Meridian adds. */
  doorAnswerHeadBytes: 160 * KiB,
  /** How long the front door avoids an unresponsive edge, before one request tries it again. */
  silentEdgeMillis: 5_000,
  /**
   * Requests that may need a region's process at the same time: enough that it always has work, and so few that it
   * answers the last one long before its client leaves.
   */
  regionRequests: 8,
  /**
   * A request that has waited longer than this at the front door comes last, and is refused if the region is
   * overloaded. Requests to a shard may queue for as long (`queuedMillis`).
   */
  regionQueueMillis: 600,
  /**
   * A region is overloaded if new requests have had to wait for this long without a pause: longer than a process may
   * stall before it counts as unresponsive.
   */
  regionOverloadMillis: 3_000,
  /** So many requests for one URL that wait for an origin are a crowd. Hits rarely wait, and never so many. */
  crowdRequests: 64,
  /** So is one such request, if so many more for its URL wait at the door. */
  crowdWaitingRequests: 512,
  /** How long after its fill a crowd's requests are no overload: a busy process answers a full door in that time. */
  crowdMillis: 20_000,
  /**
   * Requests of a crowd that a region gets before it answers one; the others wait at the door, without a second
   * connection. It is as many as an edge sends straight to an origin, so long polls are not held back.
   */
  crowdParkedRequests: 4_096,
  /**
   * How long a region may take to start before the launcher reports a failure. A fault of the runtime shows at once, so
   * this is only for one that hangs. Five regions have taken half a minute to start on two busy cores.
   */
  regionStartMillis: 120_000,
  /** How long the command line waits for the launcher to describe its run. */
  launcherMillis: 5_000,
  /** How long a started region may take to join before clients are admitted regardless. */
  regionGreetingMillis: 10_000,
  /** The pause before a lost process is restarted; it doubles with each loss in a row, up to the second value. */
  restartPauseMillis: 500,
  restartPauseMaxMillis: 8_000,
  /** Restarts in a row before giving up, a quarter of a minute after the first loss: further ones would fail too. */
  restartsInARow: 5,
  /** After running for this long, a process's count of losses is reset. */
  settledAfterMillis: 60_000,
  /** How long a start waits for a connection to an origin: beyond this its first clients would give up too. */
  originCheckMillis: 3_000,
  /** How long a run waits until it checks the origins again, while clients get errors: two messages a minute. */
  originRecheckMillis: 30_000,
  /** How far a region's clock can be set wrong: an hour, as after a mistaken change to summer time. */
  clockMillis: 3_600_000,
  /** Characters of a runtime's error on the screen: two lines of a terminal. The log has all of it. */
  screenLineCharacters: 160,
  /** How long a repeated error is not printed, and how many different ones are printed in that time. */
  repeatedLineMillis: 60_000,
  repeatedLines: 20,
  /**
   * The JavaScript heap of a region's runtime: an isolate's on the platform. V8 otherwise lets it grow with the
   * machine's memory.
   */
  heapMiB: 128,
  /** The request log's file; with the one before it, twice as much. A batch has half a million characters at most. */
  requestLogBytes: 64 * MiB,
  requestLogBatchBytes: 4 * MiB,
  /**
   * Client connections of a door; more get 503, and beyond the second value are closed. Each takes a file descriptor,
   * and another while its request is at a region.
   */
  doorConnections: 12_288,
  doorConnectionsRefused: 1_024,
} as const;
