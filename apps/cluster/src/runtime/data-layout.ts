/** The layout of the data folder. Secrets have mode 0600, their folders 0700. */
import { join } from "node:path";

export const dataLayout = (data: string) => ({
  clusterFile: join(data, "cluster.json"),
  /** Takes the place of cluster.json on a joined host. */
  nodeFile: join(data, "node.json"),
  /** The cluster settings among the flags of the last `redoubt up`. */
  startFlags: join(data, "start-flags.json"),
  /** Exists if this host was started with `--allow-unseparated`. Not in backups. */
  unseparatedAllowed: join(data, "allow-unseparated"),
  /** The private key by which the manager recognises a joined host, or a node of the first host. */
  nodeKey: join(data, "node-key.pem"),
  localNodeKey: (node: string) => join(data, "nodes", node, node, "tls", "node-key.pem"),
  /** The list of the files that a joined host has from the manager. */
  fetchedFiles: join(data, "fetched.json"),
  /** A joined host's copy of the client API's certificate. */
  clientTls: {
    certificate: join(data, "secrets", "client-certificate.pem"),
    key: join(data, "secrets", "client-key.pem"),
  },
  authority: join(data, "ca"),
  secrets: join(data, "secrets"),
  adminToken: join(data, "secrets", "admin-token"),
  /** Regulators derive from it the keys for end users' tokens, passwords and other secrets. */
  userKey: join(data, "secrets", "user-key"),
  /** Which keys this host has used: configuration-manager/overview/resources/key-records.ts. Not in backups. */
  keyRecords: join(data, "key-records.json"),
  /** The URLs of external databases; see runtime/databases.ts. */
  databases: join(data, "secrets", "databases.json"),
  /** What this host last saw of the manager's or the login database: runtime/identity/database-record.ts. */
  databaseRecord: (name: string) => join(data, "secrets", `${name}-database.json`),
  /** Exists while this host's manager refuses its database, and says why. */
  databaseRefusal: join(data, "run", "database-refusal"),
  /** The password of the console's first administrator. */
  firstAdministrator: join(data, "secrets", "console-first-admin.json"),
  /** Copies of the files that a separated master, regulator or console needs, in this same layout. */
  givenFiles: (node: string, server: string) => join(data, "nodes", node, `${server}.given`),
  /** Only among those copies: the URL of the server's database. */
  /** configuration-manager/storage/shared-state-copies.ts */
  sharedState: (name: string) => join(data, `shared-${name}.json`),
  givenDatabase: join(data, "secrets", "database.json"),
  run: join(data, "run"),
  endpoints: join(data, "run", "endpoints.json"),
  /** The console's public address, for users on other machines. */
  consoleUrl: join(data, "run", "console-url"),
  /** The certificate and key that clients were last served with. Removed when the cluster stops. */
  lastGoodCertificate: join(data, "run", "client-certificate"),
  /** Exists during cluster shutdown, so that nothing is restarted. */
  ending: join(data, "run", "ending"),
  /** Exists while an upgrade restarts all servers at once: node-agent/planned-restart.ts. */
  plannedRestart: join(data, "run", "planned-restart"),
  /** A socket that closes when the node's agent exits; see node/life-line.ts. */
  lifeLine: (node: string) => join(data, "run", `${node}.alive`),
  /** Not in backups: it detects a truncated log, and a restored log may legitimately be shorter. */
  auditHead: join(data, "audit-head.json"),
  /** The backup schedule, and runs that await their audit entry: archive/backup-records.ts. */
  backupState: join(data, "backups.json"),
  backupRuns: join(data, "backup-runs"),
  /** The credentials of a schedule whose folder is in a bucket. */
  bucketAccess: join(data, "secrets", "backup-bucket.json"),
  /** For backups that are taken from the console while there is no schedule. */
  defaultBackups: join(data, "backups"),
  /** Exists until a restore into this folder is complete. */
  restoreMarker: join(data, "restore-incomplete"),
  logs: join(data, "logs"),
  applications: join(data, "applications"),
  /** Forensic captures of isolated servers; not in backups. */
  isolated: join(data, "isolated"),
  /** Files on their way between the manager and a node's agent. */
  transfers: join(data, "transfers"),
  nodeFolder: (node: string) => join(data, "nodes", node),
  membership: (node: string) => join(data, "nodes", node, "membership.json"),
  /** The manager's state, whichever server is the manager. It is the folder of a new cluster's only manager. */
  managerMemory: (firstNode: string) => join(data, "nodes", firstNode, "configuration-manager-1"),
  /** A standby manager's copy of the active one's state, in case the database loses it. */
  standbyMemory: (firstNode: string) => join(data, "nodes", firstNode, "configuration-manager-1", "standby.json"),
  serverFolder: (node: string, server: string) => join(data, "nodes", node, server),
  /** A single-use marker that lets an initial master start with an empty journal (docs/internals/protocol.md §8). */
  firstStart: (server: string) => join(data, "first-start", server),
  /** On several hosts, the initial masters get their markers from the manager, which takes over this list. */
  ungrantedFirstStarts: join(data, "first-start", "ungranted.json"),
  /** Names the last rebuild that emptied the server's journal. It is outside the folder that the server writes to. */
  rebuildMarker: (node: string, server: string) => join(data, "nodes", node, `${server}.rebuilt`),
  /** The newest stamp that the agent has put into the server's journal: node-agent/journal-stamps.ts. */
  journalStamp: (node: string, server: string) => join(data, "nodes", node, `${server}.stamp`),
  journal: (node: string, server: string) => join(data, "nodes", node, server, "journal"),
  /** Exists while the server replays its journal: server-base/replay-progress.ts. */
  replayProgress: (node: string, server: string) => join(data, "nodes", node, server, "journal", "replay.json"),
  tls: (node: string, server: string) => join(data, "nodes", node, server, "tls"),
  /** The agent's copy of the directory, for a server that cannot read the node's membership. */
  directory: (node: string, server: string) => join(data, "nodes", node, server, "configuration", "directory.json"),
  drills: join(data, "drills"),
  /** What a drill's process in the place of this server may write: see drills/acts.ts, captured-workers.ts and shared-conspiracy.ts. */
  drillActs: (server: string) => join(data, "drills", `${server}.jsonl`),
  drillBundle: (server: string) => join(data, "drills", `${server}-bundle`),
  drillTickets: join(data, "drills", "tickets.jsonl"),
  /** Holds the bundled instances and the record of their PostgreSQL build. */
  postgresInstances: join(data, "postgres"),
  postgres: (name: string) => join(data, "postgres", name),
});

/** What a server process runs, below `dist`, with its component as argument: start/main.ts. */
export const SERVER_ENTRY = "servers/main.cjs";

/** Empty files in a master's journal folder, through which it and its agent signal each other. */
export const JOURNAL_MARKERS = { firstStart: "first-start", damaged: "damaged" } as const;

/** Files in a server's tls folder. */
export const TLS_FILES = {
  certificate: "certificate.pem",
  privateKey: "private-key.pem",
  authority: "authority.pem",
  /** Ed25519 key an execution server signs evidence with. */
  evidenceKey: "evidence-key.pem",
} as const;

/** Where a server finds the cluster's files: in the data folder, or among its copies if it is separated. */
export const readableFiles = ({ data, settings }: { data: string; settings: Readonly<Record<string, string>> }) =>
  dataLayout(settings.givenFiles ?? data);
