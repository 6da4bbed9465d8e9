// Limits of the Prometheus and Grafana that `meridian observe` runs.

export const MONITORING_LIMITS = {
  /** How long downloading and unpacking Debian's packages may take: they are 23 MB. */
  installMillis: 240_000,
  /** How long a program may take from its start until it answers. Grafana prepares a database first. */
  readyMillis: 60_000,
  /** How long a program may take to stop before it is killed. */
  stoppingMillis: 5_000,
} as const;
