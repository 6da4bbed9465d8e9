// The kinds of Grafana panels that the dashboard uses, with what they have in common: figures, charts and bands.
// The format: https://grafana.com/docs/grafana/latest/dashboards/build-dashboards/view-dashboard-json-model/

/** A query in PromQL, and the name of its lines, with labels as `{{region}}`. */
export interface PanelQuery {
  readonly expr: string;
  readonly legend: string;
}

interface PanelSettings {
  readonly title: string;
  /** The panel's description, which Grafana shows as a tooltip. */
  readonly about: string;
  readonly queries: readonly PanelQuery[];
}

/** A panel without its position. `width` is in the dashboard's 24 columns, and `height` in rows of 30 pixels. */
export interface PlacelessPanel {
  readonly width: number;
  readonly height: number;
  readonly json: {
    readonly type: string;
    readonly title: string;
    readonly targets?: readonly { readonly expr: string }[];
    readonly [member: string]: unknown;
  };
}

/** A colour that applies from a value upward. The lowest step has `null` as its value. */
type ColourStep = readonly [from: number | null, colour: string];

/** The Prometheus that is chosen at the top of the dashboard. */
export const DATA_SOURCE = { type: "prometheus", uid: "$" + "{datasource}" };

const base = (type: string, { title, about, queries }: PanelSettings) => ({
  type,
  title,
  description: about,
  datasource: DATA_SOURCE,
  targets: queries.map(({ expr, legend }, index) => ({
    refId: String.fromCharCode(65 + index),
    expr,
    legendFormat: legend,
  })),
});

const thresholds = (steps: readonly ColourStep[]) => ({
  mode: "absolute",
  steps: steps.map(([value, color]) => ({ value, color })),
});

/** A heading over the panels that follow. */
export const heading = (title: string): PlacelessPanel => ({
  width: 24,
  height: 1,
  json: { type: "row", title, collapsed: false, panels: [] },
});

/** One number, whose colour says whether it is good. It is blue without `steps`. Eight of them fill a row. */
export const figure = (
  settings: PanelSettings & { readonly unit: string; readonly steps?: readonly ColourStep[] },
): PlacelessPanel => ({
  width: 3,
  height: 4,
  json: {
    ...base("stat", settings),
    fieldConfig: {
      defaults: {
        unit: settings.unit,
        noValue: "–",
        color: { mode: "thresholds" },
        thresholds: thresholds(settings.steps ?? [[null, "blue"]]),
      },
      overrides: [],
    },
    options: {
      colorMode: "background",
      graphMode: "area",
      textMode: "value",
      reduceOptions: { calcs: ["lastNotNull"], fields: "", values: false },
    },
  },
});

/** Lines over time; areas on top of each other if `stacked`. */
export const chart = (
  settings: PanelSettings & {
    readonly unit: string;
    readonly width: number;
    readonly stacked?: true;
    /** Colours by the name of a line. Grafana chooses those of the other lines. */
    readonly colours?: Readonly<Record<string, string>>;
  },
): PlacelessPanel => ({
  width: settings.width,
  height: 8,
  json: {
    ...base("timeseries", settings),
    fieldConfig: {
      defaults: {
        unit: settings.unit,
        min: 0,
        ...(settings.unit === "percentunit" ? { max: 1 } : {}),
        custom: {
          lineWidth: settings.stacked ? 0 : 2,
          fillOpacity: settings.stacked ? 70 : 0,
          stacking: { mode: settings.stacked ? "normal" : "none", group: "A" },
          showPoints: "never",
        },
      },
      overrides: Object.entries(settings.colours ?? {}).map(([name, fixedColor]) => ({
        matcher: { id: "byName", options: name },
        properties: [{ id: "color", value: { mode: "fixed", fixedColor } }],
      })),
    },
    options: {
      legend: { displayMode: "list", placement: "bottom", showLegend: true, calcs: [] },
      tooltip: { mode: "multi", sort: "desc" },
    },
  },
});

/**
 * A band for each series, whose colour is its state over time. `states`: the text and colour of the values 0, 1 and so
 * on.
 */
export const bands = (
  settings: PanelSettings & {
    readonly width: number;
    readonly height: number;
    readonly states: readonly (readonly [text: string, colour: string])[];
  },
): PlacelessPanel => ({
  width: settings.width,
  height: settings.height,
  json: {
    ...base("state-timeline", settings),
    fieldConfig: {
      defaults: {
        color: { mode: "thresholds" },
        custom: { fillOpacity: 80, lineWidth: 0 },
        mappings: [
          {
            type: "value",
            options: Object.fromEntries(
              settings.states.map(([text, color], value) => [String(value), { index: value, text, color }]),
            ),
          },
        ],
        thresholds: thresholds(settings.states.map(([, colour], value) => [value === 0 ? null : value, colour])),
      },
      overrides: [],
    },
    options: {
      mergeValues: true,
      showValue: "never",
      rowHeight: 0.8,
      legend: { displayMode: "list", placement: "bottom", showLegend: false, calcs: [] },
      tooltip: { mode: "single", sort: "none" },
    },
  },
});
