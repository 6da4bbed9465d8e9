// Generates the configuration of Prometheus and Grafana: where the control API is, which rules apply, and where the
// dashboard is. Both read YAML, so they accept JSON.

/** A control API to be scraped. */
export interface ScrapedApi {
  /** Scheme, host and port. */
  readonly url: string;
  /** A file with a token of the scope `metrics`. */
  readonly tokenFile: string;
}

/** Prometheus's configuration. `every`: how often it scrapes and evaluates the rules, as `5s`. */
export function prometheusConfiguration({ url, tokenFile }: ScrapedApi, rulesFile: string, every: string): string {
  const { protocol, host } = new URL(url);
  const configuration = {
    global: { scrape_interval: every, evaluation_interval: every },
    rule_files: [rulesFile],
    scrape_configs: [
      {
        // The rules in alerts.yaml refer to this name.
        job_name: "meridian",
        scheme: protocol.slice(0, -1),
        authorization: { type: "Bearer", credentials_file: tokenFile },
        static_configs: [{ targets: [host] }],
      },
    ],
  };
  return JSON.stringify(configuration, null, 2);
}

/** Grafana's files of data sources and dashboards, by their paths in its provisioning folder. */
export const grafanaProvisioning = (
  prometheusUrl: string,
  dashboardFolder: string,
): Readonly<Record<string, string>> => ({
  "datasources/meridian.yaml": JSON.stringify({
    apiVersion: 1,
    datasources: [{ name: "Prometheus", type: "prometheus", access: "proxy", url: prometheusUrl, isDefault: true }],
  }),
  "dashboards/meridian.yaml": JSON.stringify({
    apiVersion: 1,
    providers: [{ name: "Meridian", type: "file", options: { path: dashboardFolder } }],
  }),
});
