// Limits of the command line.

export const CLI_LIMITS = {
  /** Concurrent probes: more would measure this machine's load. */
  latencyConcurrency: 64,
  /** Runs in a line of the history: more than a wide terminal has columns. */
  historyRuns: 200,
  /** Timeout for connecting to the control API and for its answer; longer where the request itself asks to wait. */
  cliConnectMillis: 5_000,
  cliTimeoutMillis: 15_000,
  /** Timeout for a diagnosis. The nodes of a region are queried one after another, and may have to start. */
  diagnosisMillis: 60_000,
  /** How long a change of a region's shards is followed, and how often: it takes about three seconds. */
  ringMillis: 30_000,
  ringPauseMillis: 300,
  /** How long `purge` waits without `--timeout`, unless the purge waits for long leases of edges. */
  purgeWaitSeconds: 30,
  /** The pause between two looks at a change of the configuration. */
  rolloutPauseMillis: 1_000,
  /** The longest silence of a stream of requests: the API sends a line every five seconds. */
  tailSilenceMillis: 20_000,
  /**
   * How long `init` waits for a response and for the rest of it, how much of a page it reads, and how many files,
   * redirects and hosts it tries.
   */
  lookMillis: 15_000,
  lookBodyMillis: 5_000,
  lookCharacters: 500_000,
  lookedAt: 5,
  /** How many linked pages `init` requests, each up to four times: enough for a site's main navigation. */
  lookedAtPages: 12,
  /** How long the whole look of `init` may take. */
  wholeLookMillis: 120_000,
  /** How long the look of `up --origin` may delay the start. */
  startLookMillis: 10_000,
  /** How often in a row a lost stream is requested again, and by how much longer each pause is than the one before. */
  tailRetries: 10,
  tailRetryMillis: 500,
  /**
   * How long `deploy` waits for the hosts to reach the new version, and the pause between two tries. Routes take
   * seconds, and the certificate of a new custom domain may take longer than anybody should wait.
   */
  propagationMillis: 120_000,
  propagationPauseMillis: 3_000,
  /** The size of a variable of a Worker, which the platform limits to 5 KB. */
  variableBytes: 5_000,
  /** A purge that waits longer than this for the API's rate says so. */
  silentWaitMillis: 5_000,
  /** Linked pages that `doctor` and `deploy` request from each origin, to see in which fields it sends tags. */
  originPages: 6,
  /** Differences that `config diff` prints, and characters of each value: a list of redirects may have megabytes. */
  shownDifferences: 500,
  differenceCharacters: 4_096,
} as const;
