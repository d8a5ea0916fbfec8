/** The prose of docs/reference/configuration.md. The generator fails when the source has a setting or variable that is missing here. */

/** @type {Record<string, { unit: string, meaning: string }>} */
export const SETTINGS = {
  scrubPeriodMs: {
    unit: "milliseconds",
    meaning: "How often each state replica re-reads its whole journal to detect corruption. At least 100.",
  },
  scrubBytesPerSecond: {
    unit: "bytes per second",
    meaning: "Maximum read rate of a scrub. At least 1000.",
  },
  transferBytesPerSecond: {
    unit: "bytes per second",
    meaning: "Maximum rate of state transfer to a new replica, or to one that lost its disk. At least 1000.",
  },
  keepSegments: {
    unit: "segments",
    meaning: "How many closed journal segments of 8 MiB a replica keeps uncompressed. Older ones are compressed.",
  },
  retentionMs: {
    unit: "milliseconds",
    meaning: "Age at which a replica compresses a closed segment, even if it is within `keepSegments`.",
  },
  acceptanceFaultsTolerated: {
    unit: "servers",
    meaning: "Basic profile: the number a of faulty acceptance test servers to tolerate. Needs 2a+1 such servers.",
  },
  auditPercent: {
    unit: "percent",
    meaning: "Basic profile: share of released replies that another acceptance test server tests again. 0 to 100.",
  },
  metadataRetentionMs: {
    unit: "milliseconds",
    meaning:
      "How long the masters keep the full provenance of old versions. 0 keeps it forever; otherwise at least one minute.",
  },
  replicaMemoryMiB: {
    unit: "MiB",
    meaning: "Each replica's [memory budget](../operate/sizing.md#memory). 8 to 2048.",
  },
  masterMemoryMiB: {
    unit: "MiB",
    meaning: "Each master's [memory budget](../operate/sizing.md#memory). 8 to 2048.",
  },
  executionMemoryMiB: {
    unit: "MiB",
    meaning:
      "Each execution server's [memory budget](../operate/sizing.md#memory) for cached objects, without its workers. 8 to 2048.",
  },
  leakCheckMemoryMiB: {
    unit: "MiB",
    meaning:
      "Each replica's memory for the [leak check](../develop/sensitive-data.md#confidential-fields), if the application has confidential fields. 8 to 2048.",
  },
  erasureDelayMs: {
    unit: "milliseconds",
    meaning:
      "How long after a deletion its past values are [erased](../operate/erasure.md). 0 erases only on request; otherwise at least 10 seconds.",
  },
  rejuvenationMs: {
    unit: "milliseconds",
    meaning: "Period of the automatic rolling restart (rejuvenation). 0 turns it off; otherwise at least 10 minutes.",
  },
  blockMs: {
    unit: "milliseconds",
    meaning: "How long the sender of a quarantined request is blocked. 0 blocks it until an operator lifts the block.",
  },
  exactSignaturesOnly: {
    unit: "0 or 1",
    meaning: "With 1, the regulator keeps only the exact input of an attack, and learns no patterns.",
  },
  idempotencyWindowMs: {
    unit: "milliseconds",
    meaning:
      "Shortens the idempotency window, so that [retention](../operate/retention.md) can drop younger history. At least 10 seconds. Request quotas count per window, and a hold for review lasts at most half of it.",
  },
};

/** @typedef {Record<string, [fallback: string, meaning: string]>} Variables */

/** @type {Variables} */
export const USER_VARIABLES = {
  REDOUBT_DATA: ["`.redoubt`", "The cluster's data folder. `--data` takes precedence."],
  REDOUBT_API_TOKEN: [
    "none",
    "A token from `redoubt token add`, used instead of the data folder's administration token.",
  ],
  REDOUBT_API_URL: [
    "none",
    "The address of a [remote cluster](../operate/remote.md); several with commas. Needs an API token. `--url` and `--data` take precedence.",
  ],
  REDOUBT_API_TOKEN_FILE: [
    "none",
    "A file that contains an API token. It takes precedence over `REDOUBT_API_TOKEN`, and `--token-file` over both.",
  ],
  REDOUBT_CA_FILE: [
    "the public authorities",
    "The certificate of the authority to trust for a remote cluster. `--ca-file` takes precedence.",
  ],
  REDOUBT_ALERT_ADDRESS: [
    "none",
    "The address for `subscription add`. An argument and `--address-file` take precedence.",
  ],
  REDOUBT_MAIL_PASSWORD: ["the stored one", "The password for `channel email`. `--password-file` takes precedence."],
  REDOUBT_XMPP_PASSWORD: ["the stored one", "The password for `channel xmpp`. `--password-file` takes precedence."],
  REDOUBT_SMS_HEADER: ["the stored one", "The header for `channel sms`. `--header-file` takes precedence."],
  REDOUBT_ADMIN_EMAIL: ["`admin@redoubt.local`", "E-mail address of the administrator that the first start creates."],
  REDOUBT_ADMIN_PASSWORD: ["random, shown once", "That administrator's password, of at least 12 characters."],
  REDOUBT_POSTGRES: [
    "`auto`",
    "PostgreSQL build for the bundled databases: `auto`, `conda-forge`, `npm` or a folder of programs. `--postgres` takes precedence.",
  ],
  REDOUBT_SEPARATION: [
    "`auto`",
    "`off` makes `redoubt up` run all servers with its own rights, which needs `--allow-unseparated`. See [Server separation](../security/sandbox.md#server-separation).",
  ],
  REDOUBT_ALLOW_UNSEPARATED: ["unset", "`1` has the effect of `--allow-unseparated`."],
  REDOUBT_DATABASE_URL_: [
    "bundled PostgreSQL",
    "URL of an external PostgreSQL database. NAME is `MANAGER`, `AUTH`, `MASTER_1`, `MASTER_2` and so on. Unlike `--database`, it keeps the password out of the process list.",
  ],
};

/** @type {Variables} */
export const DEVELOPER_VARIABLES = {
  REDOUBT_CHROMIUM: ["found automatically", "Path of the Chromium for browser tests and screenshots."],
  REDOUBT_PORT_BASE: [
    "a free block",
    "First port of a test cluster. The npm scripts set it; `redoubt up` does not read it.",
  ],
  REDOUBT_LONG_TESTS: ["unset", "`yes` selects the long unit and browser tests. `npm run test:full` sets it."],
  REDOUBT_BROWSER_RUN: ["set by the tests", "Describes the test cluster to Playwright's workers."],
};

/** @type {Record<string, string>} */
export const INTERNAL_VARIABLES = {
  REDOUBT_BUILD_CACHE: "`no` for the first build of the console in a clone, which then writes no cache.",
  REDOUBT_CLUSTER: "Name of the cluster.",
  REDOUBT_NODE: "Name of the node that the process runs on.",
  REDOUBT_COMPONENT: "The component that the process runs.",
  REDOUBT_SERVER: "Name of the server, such as `state-replica-2`.",
  REDOUBT_INCARNATION: "Identifies this start of the server.",
  REDOUBT_ADDRESS: "Address on which the server listens for other servers.",
  REDOUBT_PORT: "Port on which the server listens for other servers.",
  REDOUBT_JOIN_TOKEN: "The token that `redoubt join` has read from its file.",
  REDOUBT_SETTINGS: "The component's settings as a JSON object.",
  REDOUBT_LOG_LEVEL: "`info`, or `debug` with `redoubt up --debug`.",
  REDOUBT_ENDPOINTS: "Path of the file from which the console learns the manager's address.",
  REDOUBT_RELEASE: "In Kubernetes: the namespace, name prefix and DNS domain of the Helm release, as JSON.",
  REDOUBT_POD: "In Kubernetes: the name of the pod.",
  REDOUBT_KUBERNETES_NODE: "In Kubernetes: the node that runs the pod.",
  REDOUBT_JOIN_TOKEN_FILE: "In Kubernetes: path of the service account token with which the pod joins.",
  REDOUBT_AUTHORITY_PIN: "In Kubernetes: the fingerprint of the certificate authority.",
  REDOUBT_CPU_LIMIT: "In Kubernetes: the CPU limit of an execution pod, rounded up, which limits its workers.",
  REDOUBT_OPTIONS: "In Kubernetes: the options of `redoubt up` for a manager, as JSON.",
  REDOUBT_UNHANDLED_ERRORS: "In unit tests: the file in which unhandled errors are collected.",
};
