// Limits of calls to the control API.

export const OPERATION_LIMITS = {
  /** Timeout for the control API's response; longer where the request itself tells the API to wait. */
  responseMillis: 15_000,
  /** Timeout for a diagnosis. The nodes of a region are queried one after another, and may have to start. */
  diagnosisMillis: 60_000,
  /** How long `purge` waits without `--timeout`, unless the purge waits for long leases of edges. */
  purgeWaitSeconds: 30,
} as const;
