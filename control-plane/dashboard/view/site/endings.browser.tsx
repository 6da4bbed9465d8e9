// Shows which tier served the chosen period's requests, as one stacked bar with figures for each part. Hits come first,
// under a bracket. Parts differ in name, order and pattern, so nobody needs to tell their colours apart.

import type { JSX } from "preact";
import { type Ending, endingsOf } from "../../../../config/runtime/metrics/endings.ts";
import {
  ENDING_TEXTS,
  type EndingPart,
  missesAmongHits,
  missesAmongHitsText,
  partsOf,
  WAY_TO_ORIGIN,
} from "../../../api/observe/ending-parts.ts";
import { formatCount, formatRatio, UNKNOWN } from "../../format.ts";
import type { SiteTraffic } from "../../model.ts";

/** The panel that shows which tier served the requests. It keeps its size while `traffic` is unknown. */
export function endingsPanel(traffic: SiteTraffic | undefined): JSX.Element {
  const { requests = 0, hits = 0, endedAt = endingsOf(requests) } = traffic?.total ?? {};
  const parts = partsOf(endedAt);
  const drawn = parts.filter((part) => part.requests > 0);
  const label = drawn.map(({ ending, share }) => `${ending} ${formatRatio(share)}`).join(", ");
  const exceptions = missesAmongHitsText(missesAmongHits(endedAt, hits), formatCount);
  return (
    <section key="endings" class="panel endings" aria-labelledby="endings-title">
      <div class="title">
        <h2 id="endings-title">Where requests ended</h2>
        {exceptions && <p class="hint">{exceptions}</p>}
        <ul class="legend">{parts.filter(({ ending }) => !WAY_TO_ORIGIN.has(ending)).map(otherPart)}</ul>
      </div>
      <p class="hit-bracket">
        {hits > 0 && (
          <span
            style={{ width: `${(100 * hits) / requests}%` }}
          >{`${formatCount(hits)} ${hits === 1 ? "hit" : "hits"}`}</span>
        )}
      </p>
      <div class="ending-bar" role="img" aria-label={`Shares of all requests: ${label || "none"}`}>
        {drawn.map(({ ending, share }) => (
          <div key={ending} style={{ flexGrow: 100 * share }} title={`${ending} ${formatRatio(share)}`}>
            <i class={`swatch at-${ending}`} />
            <span>{ending}</span>
          </div>
        ))}
      </div>
      <dl>
        {parts
          .filter(({ ending }) => WAY_TO_ORIGIN.has(ending))
          .map(({ ending, requests: count, share }) => (
            <div key={ending}>
              <dt>
                {swatch(ending)}
                {ending}
              </dt>
              <dd>
                <strong>{requests > 0 ? formatRatio(share) : UNKNOWN}</strong>
                <span class="count">{requests > 0 && formatCount(count)}</span>
              </dd>
              <dd class="hint">{ENDING_TEXTS[ending]}</dd>
            </div>
          ))}
      </dl>
    </section>
  );
}

const swatch = (ending: Ending): JSX.Element => <i class={`swatch at-${ending}`} />;

/**
 * A legend entry for requests that neither a cache nor an origin served, such as blocked ones, or whose tier is
 * unknown.
 */
const otherPart = ({ ending, requests, share }: EndingPart): JSX.Element => (
  <li key={ending} title={ENDING_TEXTS[ending]}>
    {swatch(ending)}
    {`${ending} ${formatCount(requests)} (${formatRatio(share)})`}
  </li>
);
