/** `redoubt up` and `redoubt down`: start and stop a cluster's processes on this machine. */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { settingValue } from "@redoubt/shared";
import { type Command, InvalidArgumentError, Option } from "commander";
import { joinedNode } from "../../data-folder.ts";
import { environmentWith, type LauncherVariables } from "../../env.ts";
import { CommandFailure } from "../../failure.ts";
import { watchCluster } from "../../foreground.ts";
import { INSTALLATION_ROOT } from "../../installation-root.ts";
import { currentInvocation } from "../../invocation.ts";
import { note, print, printJson, stayWithoutReader } from "../../output.ts";
import { type CommonOptions, subcommand, wholeNumber, withCommonOptions, withDatabases } from "../shared-options.ts";
import { type AddressOptions, type RoleOptions, withAddressOptions, withRoleOptions } from "./host-options.ts";
import { type JoinedStatus, presentJoined } from "./joined-status.ts";
import { type AdminPortOptions, adminPortOf, fileOrNone, withAdminPort } from "./up-remote.ts";
import { type Launched, presentStart } from "./up-summary.ts";
import { type TracingOptions, tracingOf, withTracing } from "./up-tracing.ts";

/** An omitted option takes the value saved in the data folder, or the default on the first start. */
interface UpOptions extends CommonOptions, AdminPortOptions, AddressOptions, RoleOptions, TracingOptions {
  readonly expectNodes?: number;
  readonly app?: string;
  readonly profile?: string;
  readonly strictPaper?: boolean;
  readonly portBase?: number;
  readonly nodes?: number;
  readonly degree: Record<string, number>;
  readonly setting: Record<string, string>;
  readonly detach: boolean;
  readonly drills?: boolean;
  /** No flag sets it, only `redoubt dev`. */
  readonly development?: boolean;
  readonly production?: boolean;
  readonly debug: boolean;
  readonly clientAddress?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly trustProxy: readonly string[];
  readonly publicUrl?: string;
  readonly userIssuer?: readonly string[];
  readonly database: Record<string, string>;
  readonly postgres?: string;
}

function degree(text: string, previous: Record<string, number>): Record<string, number> {
  const match = /^([a-z-]+)=(\d+)$/.exec(text);
  if (!match) throw new InvalidArgumentError("component=N expected, such as execution-server=5");
  return { ...previous, [match[1] as string]: Number(match[2]) };
}

function setting(text: string, previous: Record<string, string>): Record<string, string> {
  const [, name = "", typed = ""] = /^([A-Za-z]+)=(.+)$/.exec(text) ?? [];
  const value = settingValue(name, typed);
  if (!/^\d+$/.test(value)) throw new InvalidArgumentError("name=N expected, such as scrubPeriodMs=5000 or blockMs=6h");
  return { ...previous, [name]: value };
}

const several = (value: string, previous: readonly string[]): string[] => [...previous, value];

export function registerUp(program: Command): void {
  const command = withCommonOptions(
    withDatabases(program.command("up"))
      .description("start a cluster with its console and the protected application")
      .option("--app <folder>", "folder of the application to protect (default: examples/bank)")
      .addOption(
        new Option(
          "--profile <name>",
          "where acceptance tests run: on the replicas (optimized, the default) or on separate servers (basic)",
        ).choices(["optimized", "basic"]),
      )
      .option(
        "--strict-paper",
        "blame and block a request after its first failed test, without a shadow run, as in the paper",
      )
      .option("--port-base <n>", "first port of a block of 100 (default: 7400)", wholeNumber(0))
      .option("--nodes <n>", "number of nodes on this machine (default: 5, or 1 with --address)", wholeNumber(1))
      .option("--degree <component=n>", "initial number of servers of a component (repeatable)", degree, {})
      .option("--setting <name=n>", "a setting from docs/reference/configuration.md (repeatable)", setting, {})
      .option(
        "--client-address <address>",
        "address on which the client API listens; 0.0.0.0 for all (default: 127.0.0.1)",
      )
      .option("--tls-cert <file>", "TLS certificate chain (PEM) for the client API; reloaded when the file changes")
      .option("--tls-key <file>", "private key (PEM) of that certificate")
      .option(
        "--trust-proxy <network>",
        "a proxy, or a network of proxies, whose X-Forwarded-For or Forwarded header is trusted (repeatable)",
        several,
        [],
      )
      .option("--public-url <url>", "public URL of the service, for links in its replies")
      .option(
        "--user-issuer <issuer=audience>",
        "accept end users' tokens from this OpenID Connect issuer (repeatable; none clears the list)",
        several,
        [],
      )
      .option("--drills", "allow drills, which inject faults and store test data (default: only with the example bank)")
      .option("--no-drills", "refuse all drills")
      .option("--production", "run the example bank like any other application: without tour, mailbox and drills")
      .option("--detach", "return when the cluster is ready and leave it running in the background", false)
      .option("--debug", "enable debug logging", false)
      .addHelpText(
        "after",
        "\nThe configuration is set at the first start and saved in the data folder. Later starts need only --data.\nredoubt config set changes addresses, certificates and proxies while the cluster runs.",
      ),
  );
  withRoleOptions(withAddressOptions(command), "all").option(
    "--expect-nodes <n>",
    "with --address: start the servers of a new cluster only when it has this many nodes",
    wholeNumber(1, 200),
  );
  withTracing(withAdminPort(command)).action((options: UpOptions) => up(options));
  subcommand(program, "down", "stop a cluster and keep its data").action(async (options: CommonOptions) => {
    const { ended } = (await launch({ command: "down", data: options.data })) as { ended: number };
    if (options.json) printJson({ ended });
    else print(ended === 0 ? nothingToStop(options.data) : `${whatRuns(options.data)} is stopped`);
  });
}

const whatRuns = (data: string): string => joinedNode(data)?.name ?? "the cluster";

/** A user who mistyped the folder must not believe that their cluster has stopped. */
const nothingToStop = (data: string): string =>
  ["cluster.json", "node.json"].some((file) => existsSync(join(resolve(data), file)))
    ? "nothing was running"
    : `nothing was running: no cluster has run on ${resolve(data)}`;

const defaultApplication = (): string => join(INSTALLATION_ROOT, "examples", "bank");

const hostOf = ({ address, bind, roles, domain, expectNodes }: UpOptions) => ({
  address,
  bind,
  roles,
  domain,
  expectedNodes: expectNodes,
});

const UNSPECIFIED = {
  degree: {},
  setting: {},
  trustProxy: [],
  database: {},
  detach: false,
  debug: false,
  json: false,
};

/**
 * Starts a cluster, and unless it is detached stays until it is interrupted.
 * @param whileServing called once it serves, with a signal that also aborts when the cluster stops
 */
export async function up(
  given: Partial<UpOptions> & Pick<UpOptions, "data">,
  whileServing?: (interrupted: AbortSignal) => void,
): Promise<void> {
  const options: UpOptions = { ...UNSPECIFIED, ...given };
  stayWithoutReader();
  const interrupted = whenInterrupted();
  const launched = (await launch(
    {
      command: "up",
      data: options.data,
      debug: options.debug,
      options: {
        application: options.app === undefined ? undefined : resolve(options.app),
        defaultApplication: defaultApplication(),
        profile: options.profile,
        strictPaper: options.strictPaper,
        testing: { drills: options.drills },
        development: options.development,
        production: options.production,
        portBase: options.portBase,
        nodes: options.nodes,
        degrees: options.degree,
        settings: options.setting,
        door: {
          ...tracingOf(options),
          userIssuer: options.userIssuer,
          clientAddress: options.clientAddress,
          tlsCert: fileOrNone(options.tlsCert),
          tlsKey: fileOrNone(options.tlsKey),
          trustProxy: options.trustProxy,
          publicUrl: options.publicUrl,
        },
        remote: adminPortOf(options),
        host: hostOf(options),
      },
    },
    interrupted,
    options,
  )) as Launched | { readonly joined: JoinedStatus; readonly wasRunning: boolean };
  try {
    interrupted.throwIfAborted();
    if ("joined" in launched) presentJoined(launched.joined, options.json);
    else await presentStart(launched, options);
    interrupted.throwIfAborted();
  } catch (error) {
    if (launched.wasRunning) throw error;
    // The user has not seen the summary, and so does not know that the cluster is running.
    note("stopping what was started");
    await launch({ command: "down", data: options.data });
    throw error;
  }
  const ended = new AbortController();
  whileServing?.(AbortSignal.any([interrupted, ended.signal]));
  if (!options.detach) await untilInterrupted(options, interrupted).finally(() => ended.abort());
}

/** Aborted by Ctrl-C, SIGTERM or a closed terminal. */
export function whenInterrupted(): AbortSignal {
  const interrupted = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, () => interrupted.abort(new CommandFailure(`interrupted by ${signal}`)));
  return interrupted.signal;
}

/**
 * The cluster's own launcher does the work; its progress is on stderr, its answer one line on stdout. It stops what it has
 * started when it is interrupted, or when this process ends, which closes its standard input.
 */
export function launch(
  request: object,
  interrupted?: AbortSignal,
  variables: LauncherVariables = {},
): Promise<unknown> {
  const entry = join(INSTALLATION_ROOT, "apps", "cluster", "dist", "launch.js");
  return new Promise((done, failed) => {
    const isAttached = interrupted !== undefined;
    const child = spawn(
      process.execPath,
      [entry, JSON.stringify({ ...request, isAttached, invocation: currentInvocation() })],
      {
        stdio: [isAttached ? "pipe" : "ignore", "pipe", "inherit"],
        env: environmentWith(variables),
      },
    );
    const interrupt = (): void => void child.kill("SIGTERM");
    interrupted?.addEventListener("abort", interrupt);
    let output = "";
    child.stdout?.setEncoding("utf8").on("data", (chunk: string) => {
      output += chunk;
    });
    child.once("error", failed);
    child.once("close", (code, signal) => {
      interrupted?.removeEventListener("abort", interrupt);
      if (code === 0) done(JSON.parse(output));
      else
        failed(new CommandFailure(signal === null ? "" : `the launcher was killed by ${signal}`, code === 2 ? 2 : 1));
    });
  });
}

/** Exits without stopping anything if another command stopped the cluster, so that it never stops a later one. */
export async function untilInterrupted({ data }: CommonOptions, interrupted: AbortSignal): Promise<void> {
  note(`running; Ctrl-C stops ${whatRuns(data)}`);
  const ending = await watchCluster(data, interrupted);
  if (ending === "stopped") {
    note(`${whatRuns(data)} was stopped by another command`);
    return;
  }
  note(ending === "died" ? "all node agents have exited; stopping the remaining processes" : "stopping");
  await launch({ command: "down", data });
  if (joinedNode(data)?.isRemoved) throw new CommandFailure(`${whatRuns(data)} was removed from the cluster`);
  if (ending === "died")
    throw new CommandFailure(`${whatRuns(data)} has died; see the logs in ${join(resolve(data), "logs")}`);
}
