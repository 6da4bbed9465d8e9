// A small line chart. uPlot draws it on a canvas: it is small, uses the style sheet's colours, and redraws in well
// under a millisecond. Gaps in the data stay gaps. A canvas is opaque to screen readers, so each chart has a label with
// its latest value.

import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { epochMillis } from "../../../../config/runtime/units.ts";
import { formatMinute } from "../../format.ts";
import { aloneIn, type Point } from "../../series.ts";

export interface ChartLine {
  readonly name: string;
  /** The class that sets the line's colour, shared with the legend. */
  readonly tone: "main" | "faint" | "failed";
  readonly filled?: true;
  /** The field of the points. */
  readonly field: Exclude<keyof Point, "at">;
}

interface ChartProps {
  readonly points: readonly Point[];
  readonly lines: readonly ChartLine[];
  readonly format: (value: number | undefined) => string;
  /** Fixed upper bound; otherwise derived from the data. */
  readonly most?: number;
  readonly label: string;
}

/** The chart, as large as its box. */
export function LineChart(props: ChartProps): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const size = () => ({ width: element.clientWidth, height: element.clientHeight });
    const draw = () => {
      plot.current?.destroy();
      plot.current = new uPlot({ ...options(props, element), ...size() }, columns(props), element);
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
  useEffect(() => plot.current?.setData(columns(props)), [props.points]);
  return <div class="plot" ref={box} role="img" aria-label={props.label} />;
}

function columns({ points, lines }: ChartProps): uPlot.AlignedData {
  return [points.map(({ at }) => at / 1000), ...lines.map(({ field }) => points.map((point) => point[field] ?? null))];
}

function options({ lines, format, most }: ChartProps, element: HTMLElement): Omit<uPlot.Options, "width" | "height"> {
  const style = getComputedStyle(element);
  const font = `11px ${style.fontFamily}`;
  const axis = {
    stroke: style.color,
    font,
    grid: { stroke: style.borderColor, width: 1 },
    ticks: { show: false },
  };
  return {
    // Room for half of a label at the right end.
    padding: [8, 18, 0, 0],
    legend: { show: false },
    cursor: { drag: { setScale: false, x: false, y: false }, y: false, points: { size: 6 } },
    scales: { y: { range: (_plot, _least, highest) => [0, most ?? roof(highest)] } },
    axes: [
      {
        ...axis,
        size: 28,
        // Labels show minutes, so ticks are whole minutes apart: closer ones would repeat.
        incrs: [60, 120, 300, 600, 1200],
        space: 60,
        grid: { show: false },
        values: (_plot, ats) => ats.map((at) => formatMinute(epochMillis(at * 1000))),
      },
      { ...axis, size: 50, space: 30, values: (_plot, values) => values.map((value) => tick(format(value))) },
    ],
    series: [{}, ...lines.map((line) => stroke(line, element))],
    plugins: [readout(lines, format)],
  };
}

/** Labels of an axis are round numbers: `50.0 %` is `50 %` there. */
const tick = (text: string): string => text.replace(/\.0+(?!\d)/, "");

/** An upper bound with a margin above the highest point; never zero. */
const roof = (highest: number | null): number => (highest && highest > 0 ? highest * 1.1 : 1);

function stroke({ tone, filled }: ChartLine, element: HTMLElement): uPlot.Series {
  const probe = document.createElement("span");
  probe.className = `tone ${tone}`;
  element.append(probe);
  const { color, backgroundColor } = getComputedStyle(probe);
  const alone: uPlot.Series.Points.Filter = (plot, index) => aloneIn([...(plot.data[index] ?? [])]);
  const series: uPlot.Series = {
    stroke: color,
    width: 1.75,
    spanGaps: false,
    points: { show: true, filter: alone, size: 4, fill: color },
  };
  probe.remove();
  return filled ? { ...series, fill: backgroundColor } : series;
}

/** The values under the pointer, in a corner of the chart where they cover nothing. */
function readout(lines: readonly ChartLine[], format: ChartProps["format"]): uPlot.Plugin {
  const box = document.createElement("div");
  box.className = "readout";
  return {
    hooks: {
      init: (plot) => plot.over.append(box),
      setCursor: (plot) => {
        const { idx } = plot.cursor;
        const at = idx === null || idx === undefined ? undefined : plot.data[0][idx];
        if (at === undefined || idx === null || idx === undefined) {
          box.textContent = "";
          return;
        }
        const values = lines.map(({ name }, index) => `${name} ${format(plot.data[index + 1]?.[idx] ?? undefined)}`);
        box.textContent = [formatMinute(epochMillis(at * 1000)), ...values].join("   ");
      },
    },
  };
}
