// Stores a region's past requests (config/runtime/metrics/past-requests.ts) for a week, in one row for each minute. A row
// for each request would use up the Free plan's writes, which purges need. Earlier releases ignore the table.
// **Decided: when another route's residency excludes the region, all its requests are deleted.** They may have its paths.

import type { RegionId } from "../../config/runtime/geo/regions.ts";
import { shortHash } from "../../config/runtime/hash.ts";
import {
  PAST_KINDS,
  PAST_MILLIS,
  type PastFound,
  type PastKind,
  type PastSearch,
  pastKindOf,
  RequestSample,
} from "../../config/runtime/metrics/past-requests.ts";
import type { PastRequest } from "../../config/runtime/metrics/push-schemas.ts";
import { type EpochMillis, epochMillis } from "../../config/runtime/units.ts";
import type { Config } from "../../config/schema/schema.ts";
import { MINUTE_MILLIS } from "./history.ts";
import { kindsToRead, minuteOf, type StoredMinute, searchMinutes } from "./past-search.ts";

const DAY_MILLIS = 86_400_000;

export class PastRequests {
  readonly #sql: SqlStorage;
  readonly #region: RegionId;
  /** Names the routes whose residency excludes the region; empty if there are none. */
  readonly #exclusions: string;
  readonly #unwritten = new Map<EpochMillis, RequestSample>();

  constructor(sql: SqlStorage, region: RegionId, { routes }: Config) {
    this.#sql = sql;
    this.#region = region;
    const excluded = routes.filter(({ residency }) => residency?.includes(region) === false);
    this.#exclusions = excluded.length === 0 ? "" : shortHash(JSON.stringify(excluded.map(({ match }) => match)));
  }

  add(request: PastRequest): void {
    this.#unwritten.getOrInsertComputed(minuteOf(request.at), () => new RequestSample()).add(request);
  }

  get hasUnwritten(): boolean {
    return this.#unwritten.size > 0;
  }

  /** Adds the new requests to their minutes' rows. If that fails, those requests are lost. */
  write(now: EpochMillis): void {
    const unwritten = [...this.#unwritten];
    this.#unwritten.clear();
    this.expire(now);
    for (const [minute, sample] of unwritten) {
      for (const { lists } of this.#read(PAST_KINDS, minute, minute))
        for (const request of lists.flatMap((list) => JSON.parse(list) as PastRequest[])) sample.add(request);
      const byKind = Map.groupBy(sample.take(), ({ status, outcome }) => pastKindOf(status, outcome));
      const lists = PAST_KINDS.map((kind) => JSON.stringify(byKind.get(kind) ?? []));
      const values = [minute, this.#exclusions, ...lists];
      this.#sql.exec(`INSERT OR REPLACE INTO requests VALUES (${values.map(() => "?")})`, ...values);
    }
  }

  /** Deletes what must not be stored any more. Returns when an idle meter must do so again: at most once a day. */
  expire(now: EpochMillis): EpochMillis | undefined {
    const sql = this.#sql;
    const columns = PAST_KINDS.map((kind) => `${kind} TEXT`);
    sql.exec(`CREATE TABLE IF NOT EXISTS requests (minute INTEGER PRIMARY KEY, exclusions TEXT, ${columns})`);
    const [newest] = sql.exec("SELECT exclusions FROM requests ORDER BY minute DESC LIMIT 1");
    if (this.#exclusions !== "" && newest !== undefined && newest.exclusions !== this.#exclusions)
      sql.exec("DELETE FROM requests");
    sql.exec("DELETE FROM requests WHERE minute < ?", minuteOf(now - PAST_MILLIS));
    const [oldest] = sql.exec<{ minute: number }>("SELECT minute FROM requests ORDER BY minute LIMIT 1");
    return (
      oldest && epochMillis((Math.floor((oldest.minute + PAST_MILLIS) / DAY_MILLIS) + 1) * DAY_MILLIS + MINUTE_MILLIS)
    );
  }

  search(search: PastSearch, now: EpochMillis): PastFound {
    this.expire(now);
    const minutes = this.#read(kindsToRead(search.filter), minuteOf(search.since), search.until);
    return searchMinutes(minutes, search, this.#region);
  }

  /** The rows from the minute `last` back to `first`. A row is read only when the caller asks for it. */
  *#read(kinds: readonly PastKind[], first: number, last: number): Generator<StoredMinute> {
    const query = `SELECT minute, ${kinds} FROM requests WHERE minute BETWEEN ? AND ? ORDER BY minute DESC`;
    for (const row of this.#sql.exec(query, first, last))
      yield { minute: epochMillis(Number(row.minute)), lists: kinds.map((kind) => `${row[kind]}`) };
  }
}
