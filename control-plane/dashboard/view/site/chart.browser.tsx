// A small chart: bars for counts, and lines for ratios and times, with gaps where there were no requests. uPlot draws
// it on a canvas, in the style sheet's colours. A canvas is opaque to screen readers, so each chart has a label with
// its figures.

import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { formatMinute } from "../../format.ts";
import { instantOf, type SiteTraffic, type SpanFigures } from "../../model.ts";

export interface ChartLine {
  readonly name: string;
  /** The CSS class that colours the line and its legend entry. */
  readonly tone: "main" | "faint" | "refused" | "failed";
  readonly valueIn: (span: SpanFigures) => number | null;
  /** The count is no part of the first line's. It is drawn as a line, because its bars could hide the others. */
  readonly isApart?: true;
}

/** The lines to name for a span. A count that stands apart is rare, so it is left out where it has no value. */
export const namedLines = (lines: readonly ChartLine[], span: SpanFigures | undefined): readonly ChartLine[] =>
  lines.filter(({ isApart, valueIn }) => !isApart || (span !== undefined && valueIn(span) !== null));

interface ChartProps {
  readonly traffic: SiteTraffic;
  readonly lines: readonly ChartLine[];
  readonly format: (value: number | undefined) => string;
  readonly isCount: true | undefined;
  /** The top of the y axis; if undefined, it follows the data. */
  readonly max: number | undefined;
  readonly label: string;
}

/** The chart, as large as its box. */
export function Chart(props: ChartProps): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const latest = useRef(props);
  latest.current = props;
  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const size = () => ({ width: element.clientWidth, height: element.clientHeight });
    const draw = () => {
      plot.current?.destroy();
      plot.current = new uPlot(
        { ...options(() => latest.current, element), ...size() },
        columns(latest.current),
        element,
      );
    };
    draw();
    const resized = new ResizeObserver(() => plot.current?.setSize(size()));
    resized.observe(element);
    // A chart reads its colours when it is created: a changed colour scheme needs a new chart.
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.addEventListener("change", draw);
    return () => {
      resized.disconnect();
      scheme.removeEventListener("change", draw);
      plot.current?.destroy();
    };
  }, []);
  useEffect(() => plot.current?.setData(columns(props)), [props.traffic]);
  return <div class="plot" ref={box} role="img" aria-label={props.label} />;
}

/** The chart's data in uPlot's format. Each interval's values are plotted at its midpoint. */
const columns = ({ traffic: { series, spanSeconds }, lines }: ChartProps): uPlot.AlignedData => [
  series.map(({ at }) => instantOf(at) / 1000 + spanSeconds / 2),
  ...lines.map(({ valueIn }) => series.map(valueIn)),
];

function options(now: () => ChartProps, element: HTMLElement): Omit<uPlot.Options, "width" | "height"> {
  const { lines, format, max, isCount } = now();
  const { color, borderColor, fontFamily } = getComputedStyle(element);
  const [main, versions] = [colourOf("main", element), () => now().traffic.versions.map(({ at }) => at)];
  const axis = {
    stroke: color,
    font: `11px ${fontFamily}`,
    grid: { stroke: borderColor, width: 1 },
    ticks: { show: false },
  };
  const half = () => now().traffic.spanSeconds / 2;
  const drawn = (stroke: string, { isApart }: ChartLine): uPlot.Series =>
    isCount && !isApart
      ? { fill: stroke, width: 0, points: { show: false }, paths: uPlot.paths.bars?.({ size: [0.75] }) }
      : { stroke, width: 1.5, points: { show: true, size: 3, fill: stroke } };
  return {
    // The right padding leaves room for half of the last time label.
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { drag: { setScale: false, x: false, y: false }, y: false, points: { size: 6 } },
    scales: {
      x: { range: (_plot, first, last) => [first - half(), last + half()] },
      y: { range: (_plot, _min, highest) => [0, max ?? Math.max(isCount ? 4 : 1, highest * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 26,
        incrs: [5, 10, 15, 30, 60, 120, 240, 360, 720].map((minutes) => 60 * minutes),
        space: 50,
        grid: { show: false },
        values: (_plot, ats) => ats.map((at) => formatMinute(epochMillis(at * 1000))),
      },
      // Drop trailing zeros from axis labels: `50.0 %` becomes `50 %`.
      { ...axis, size: 50, space: 28, values: (_plot, all) => all.map((one) => format(one).replace(/\.0+(?!\d)/, "")) },
    ],
    series: [{}, ...lines.map((line) => drawn(colourOf(line.tone, element), line))],
    hooks: { draw: [(plot) => mark(plot, now().traffic.purges, color), (plot) => mark(plot, versions(), main)] },
    plugins: [readout(now)],
  };
}

function colourOf(tone: ChartLine["tone"], element: HTMLElement): string {
  const probe = element.appendChild(document.createElement("span"));
  probe.className = `tone ${tone}`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/**
 * Draws a triangle above the chart at each instant, such as a purge. Vertical lines would hide the data of a site that
 * purges often.
 */
function mark(plot: uPlot, instants: readonly string[], colour: string): void {
  const size = 4 * uPlot.pxRatio;
  plot.ctx.save();
  plot.ctx.fillStyle = colour;
  for (const at of instants) {
    const x = plot.valToPos(instantOf(at) / 1000, "x", true);
    plot.ctx.fill(new Path2D(`M${x - size} 0h${2 * size}l${-size} ${1.5 * size}z`));
  }
  plot.ctx.restore();
}

/** A uPlot plugin that shows the values under the pointer in a corner of the chart. */
function readout(now: () => ChartProps): uPlot.Plugin {
  const box = Object.assign(document.createElement("div"), { className: "readout" });
  const setCursor = ({ cursor }: uPlot): void => {
    const { traffic, lines, format } = now();
    const span = traffic.series[cursor.idx ?? -1];
    const values = namedLines(lines, span).map(
      ({ name, valueIn }) => `${name} ${format((span && valueIn(span)) ?? undefined)}`,
    );
    box.textContent = span ? [formatMinute(instantOf(span.at)), ...values].join("   ") : "";
  };
  return { hooks: { init: (plot) => plot.over.append(box), setCursor } };
}
