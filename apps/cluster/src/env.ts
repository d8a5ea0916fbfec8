/**
 * The environment of every process of the cluster, parsed once. The only file that reads `process.env`. A node agent
 * writes these variables for the servers it starts; `redoubt up` writes them for the agents.
 */
import { delimiter, resolve } from "node:path";
import { COMPONENTS, type S3Access, s3AccessFrom } from "@redoubt/shared";
import { z } from "zod";
import { withHostParameters } from "./database-hosts.ts";
import { ALLOCATOR_ENVIRONMENT } from "./engine-flags.ts";

const port = z.coerce.number().int().min(1).max(65_535);

const serverSchema = z.object({
  /** What this process is. */
  REDOUBT_COMPONENT: z.enum(COMPONENTS),
  /** Its name in the cluster, `<component>-<n>` (a node's name for its agent). */
  REDOUBT_SERVER: z.string().min(1).max(64),
  REDOUBT_CLUSTER: z.string().min(1).max(64),
  REDOUBT_NODE: z.string().min(1).max(64),
  /** Address and port it listens on for links of other servers. The directory says where they reach it. */
  REDOUBT_ADDRESS: z.string().min(1),
  REDOUBT_PORT: port,
  /** The cluster's data folder. */
  REDOUBT_DATA: z.string().min(1),
  /** Identifies this run of the server; new at every start. */
  REDOUBT_INCARNATION: z.string().min(1).max(64),
  /** The component's settings, a JSON object of strings (`ServerOrder.settings`). */
  REDOUBT_SETTINGS: z.string().default("{}"),
  REDOUBT_LOG_LEVEL: z.enum(["debug", "info", "warn", "error"]).default("info"),
});

export interface ServerEnvironment {
  readonly component: (typeof COMPONENTS)[number];
  readonly server: string;
  readonly cluster: string;
  readonly node: string;
  readonly address: string;
  readonly port: number;
  readonly data: string;
  readonly incarnation: string;
  readonly settings: Readonly<Record<string, string>>;
  readonly logLevel: "debug" | "info" | "warn" | "error";
}

/** Throws an error that names every variable at fault and what was expected. */
export function readServerEnvironment(source: NodeJS.ProcessEnv = process.env): ServerEnvironment {
  const parsed = serverSchema.safeParse(source);
  if (!parsed.success) {
    const problems = parsed.error.issues.map((issue) => `${issue.path.join(".")}: ${issue.message}`);
    throw new Error(`environment of this process is incomplete: ${problems.join("; ")}`);
  }
  const value = parsed.data;
  const settings = z.record(z.string(), z.string()).safeParse(JSON.parse(value.REDOUBT_SETTINGS));
  if (!settings.success) throw new Error("REDOUBT_SETTINGS: a JSON object of texts expected");
  return {
    component: value.REDOUBT_COMPONENT,
    server: value.REDOUBT_SERVER,
    cluster: value.REDOUBT_CLUSTER,
    node: value.REDOUBT_NODE,
    address: value.REDOUBT_ADDRESS,
    port: value.REDOUBT_PORT,
    data: value.REDOUBT_DATA,
    incarnation: value.REDOUBT_INCARNATION,
    settings: settings.data,
    logLevel: value.REDOUBT_LOG_LEVEL,
  };
}

/** The inverse of {@link readServerEnvironment}. No other variable of ours is passed on. */
export function writeServerEnvironment(environment: ServerEnvironment): Record<string, string> {
  return {
    REDOUBT_COMPONENT: environment.component,
    REDOUBT_SERVER: environment.server,
    REDOUBT_CLUSTER: environment.cluster,
    REDOUBT_NODE: environment.node,
    REDOUBT_ADDRESS: environment.address,
    REDOUBT_PORT: String(environment.port),
    REDOUBT_DATA: environment.data,
    REDOUBT_INCARNATION: environment.incarnation,
    REDOUBT_SETTINGS: JSON.stringify(environment.settings),
    REDOUBT_LOG_LEVEL: environment.logLevel,
  };
}

/**
 * The first administrator's credentials, validated by `redoubt up`. They are not passed as arguments, which every user
 * can read.
 */
export const readAdministratorEnvironment = (): { email?: string | undefined; password?: string | undefined } => ({
  email: process.env.REDOUBT_ADMIN_EMAIL,
  password: process.env.REDOUBT_ADMIN_PASSWORD,
});

/** The token of `redoubt join`, which is not passed as an argument either. */
export const readJoinToken = (): string | undefined => process.env.REDOUBT_JOIN_TOKEN;

/** The credentials for a backup in a bucket. Throws an error that names the variable at fault. */
export const readS3Environment = (): S3Access | undefined => s3AccessFrom(process.env);

/** The variables of a container in Kubernetes; launch/pod/pod-settings.ts validates them. */
export const readPodEnvironment = (): unknown => ({ ...process.env });

/** In Kubernetes, the pod's CPU limit in whole cores. Node.js overlooks limits below one core, and its older versions all. */
export const readCpuLimit = (source: NodeJS.ProcessEnv = process.env): number | undefined =>
  z.coerce.number().int().min(1).safeParse(source.REDOUBT_CPU_LIMIT).data;

/** For a process that passes its environment on unchanged. */
export const wholeEnvironment = (): Record<string, string> => ({ ...process.env }) as Record<string, string>;

const DATABASE_URL = "REDOUBT_DATABASE_URL_";

const LIBPQ_FILES = ["sslrootcert", "sslcert", "sslkey", "sslcrl"];
/** Those that Redoubt cannot meet are refused with the URL. */
const LIBPQ_REQUIREMENTS = [
  ...["channel_binding", "require_auth", "ssl_min_protocol_version", "ssl_max_protocol_version"],
  ...["gssencmode", "sslcertmode", "sslcrldir", "requirepeer", "requiressl"],
];
/** The part before an omitted host, as in `postgresql://user@/name?host=/run/postgresql`. */
const BEFORE_OMITTED_HOST = /^postgres(?:ql)?:\/\/(?:[^/?#]*@)?(?=(?::\d*)?\/)/;

/**
 * Servers see neither the shell's variables nor its working directory. So libpq's variables fill in what the URL omits, and
 * file names become absolute. A malformed URL is left for its validation to refuse.
 */
function selfContained(typed: string): string {
  const given = withHostParameters(typed, process.env.PGPORT);
  // A URL without a host cannot hold a user, a password or a port. A `host` parameter takes precedence over this name.
  const withHost = given.replace(BEFORE_OMITTED_HOST, "$&localhost");
  if (!URL.canParse(withHost)) return given;
  const url = new URL(withHost);
  const { PGUSER, USER = "", PGPASSWORD = "", PGPORT = "" } = process.env;
  url.username ||= encodeURIComponent(PGUSER || USER);
  url.password ||= encodeURIComponent(PGPASSWORD);
  url.port ||= PGPORT;
  const names = ["options", ...LIBPQ_REQUIREMENTS, ...LIBPQ_FILES];
  if (withHost !== given) names.push("host");
  // `ssl=true` is another spelling of an sslmode.
  if (!url.searchParams.has("ssl")) names.push("sslmode");
  for (const name of names) {
    const value = url.searchParams.getAll(name).at(-1) ?? process.env[`PG${name.replaceAll("_", "").toUpperCase()}`];
    if (value) url.searchParams.set(name, LIBPQ_FILES.includes(name) && value !== "system" ? resolve(value) : value);
  }
  return url.href;
}

/** URLs of external databases, by the databases' names: `REDOUBT_DATABASE_URL_MASTER_1` is that of `master-1`. */
export const readDatabaseEnvironment = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env).flatMap(([name, url]) =>
      name.startsWith(DATABASE_URL) && url
        ? [[name.slice(DATABASE_URL.length).toLowerCase().replaceAll("_", "-"), selfContained(url)]]
        : [],
    ),
  );

/** Whether node agents separate their servers (docs/security/sandbox.md). Throws an error that names the variable. */
export function readSeparationSetting(): "auto" | "off" {
  const setting = process.env.REDOUBT_SEPARATION || "auto";
  if (setting === "auto" || setting === "off") return setting;
  throw new Error(`REDOUBT_SEPARATION: auto or off expected, not ${JSON.stringify(setting)}`);
}

/** The variable behind `--allow-unseparated`. */
export const readUnseparatedAllowed = (): boolean =>
  ["1", "true"].includes(process.env.REDOUBT_ALLOW_UNSEPARATED ?? "");

const POSTGRES_KEYWORDS = ["auto", "conda-forge", "npm"];

export interface PostgresEnvironment {
  /** REDOUBT_POSTGRES, which `--postgres` sets too: a keyword or an absolute path. */
  readonly choice: string | undefined;
  readonly path: readonly string[];
  readonly cacheHome: string | undefined;
  /** Everything except our own variables, which can hold passwords. */
  readonly forInstaller: NodeJS.ProcessEnv;
}

/** What the choice of a PostgreSQL build depends on. */
export function readPostgresEnvironment(): PostgresEnvironment {
  const { REDOUBT_POSTGRES: given, PATH: path = "", XDG_CACHE_HOME: cacheHome } = process.env;
  return {
    choice: given && !POSTGRES_KEYWORDS.includes(given) ? resolve(given) : given || undefined,
    path: path.split(delimiter),
    cacheHome: cacheHome?.startsWith("/") ? cacheHome : undefined,
    forInstaller: Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("REDOUBT_"))),
  };
}

/**
 * The PostgreSQL client takes defaults from PGSSLMODE, PGOPTIONS, PGPASSWORD and the like. Servers never inherit them, so a command
 * that must see the databases as the servers do removes them from its own environment.
 */
export function dropPostgresEnvironment(): void {
  for (const name of Object.keys(process.env)) if (name.startsWith("PG")) delete process.env[name];
}

const PROXY_VARIABLES = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].flatMap((name) => [name, name.toLowerCase()]);

/** Where the Kubernetes client library finds the API server. */
const API_SERVER_VARIABLES = ["KUBERNETES_SERVICE_HOST", "KUBERNETES_SERVICE_PORT"];

/**
 * The whole environment of a process that loads application code. Without a language, Node.js uses en-US. Without TZ, it
 * would use the host's /etc/localtime.
 */
export const APPLICATION_ENVIRONMENT = { TZ: "UTC" } as const;

/**
 * PATH and the like for child processes; never our own secrets. Acceptance tests run in threads, which have
 * their process's time zone and locale, so these are the same as in a worker on every host.
 */
export function inheritedEnvironment(component = ""): Record<string, string> {
  const kept: Record<string, string> = { ...ALLOCATOR_ENVIRONMENT, ...APPLICATION_ENVIRONMENT };
  for (const name of [
    "PATH",
    "HOME",
    ...(INSIDE_ALONE.includes(component)
      ? []
      : ["NODE_EXTRA_CA_CERTS", "SSL_CERT_FILE", "SSL_CERT_DIR", ...PROXY_VARIABLES, ...API_SERVER_VARIABLES]),
    // It may hold the credentials of the receiver of traces. Agents pass it on to regulators.
    ...(["node-agent", "traffic-regulator"].includes(component) ? ["OTEL_EXPORTER_OTLP_HEADERS"] : []),
    ...(["node-agent", "execution-server"].includes(component) ? ["REDOUBT_CPU_LIMIT"] : []),
  ]) {
    const value = process.env[name];
    if (value !== undefined) kept[name] = value;
  }
  return kept;
}

/** These components talk only to the cluster, so they need no other authorities and no proxy. */
const INSIDE_ALONE = ["execution-server", "acceptance-test-server", "state-replica"];
