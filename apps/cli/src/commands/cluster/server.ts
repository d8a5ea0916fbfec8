/** `redoubt server`: stops or starts one server and waits for the result, or prints its log. */
import { setTimeout as pause } from "node:timers/promises";
import { type Command, Option } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { isUnanswered } from "../../apply-plan.ts";
import { CommandFailure } from "../../failure.ts";
import { watchProgress } from "../../long-actions.ts";
import { print, printAdvice, printJson, printResult } from "../../output.ts";
import { type CommonOptions, subcommand, wholeNumber, withCommonOptions } from "../shared-options.ts";
import { registerServerReplace } from "./node-moves.ts";

const DONE_LIMIT_MS = 30_000;
const POLL_MS = 100;

interface ReasonOptions extends CommonOptions {
  readonly reason: string;
}

interface StopOptions extends ReasonOptions {
  readonly kill: boolean;
  readonly force: boolean;
}

export function registerServer(program: Command): void {
  const server = program
    .command("server")
    .description("stop, start, replace, rejuvenate and isolate servers, and read their logs");
  const withReason = (command: Command, usual: string): Command =>
    withCommonOptions(command.option("--reason <text>", "reason to record in the audit log", usual));
  withReason(
    server
      .command("stop")
      .description("stop a server; it keeps its membership and data, and stays stopped across cluster restarts")
      .argument("<server>", "server name, such as state-replica-2")
      .option("--kill", "use SIGKILL, to simulate a crash", false)
      .option("--force", "proceed even if the cluster loses its quorum", false),
    "maintenance",
  ).action((name: string, options: StopOptions) => stop(name, options));
  withReason(
    server
      .command("start")
      .description("start a stopped server")
      .argument("<server>", "server name, such as state-replica-2"),
    "end of maintenance",
  ).action((name: string, options: ReasonOptions) => start(name, options));
  registerServerReplace(server);
  subcommand(server, "log", "print the last lines of a server's or node agent's log")
    .argument("<server>", "server or node name, such as state-replica-2 or node-1")
    .addOption(new Option("--level <level>", "lowest level shown").choices(levels).default("debug"))
    .option("--limit <n>", "maximum number of lines", wholeNumber(1, 500), 100)
    .action((name: string, options: LogOptions) => showLog(name, options));
}

const levels = ["debug", "info", "warn", "error"] as const;

interface LogOptions extends CommonOptions {
  readonly level: (typeof levels)[number];
  readonly limit: number;
}

async function showLog(name: string, { data, json, level, limit }: LogOptions): Promise<void> {
  const tail = await apiOf(data).servers.log.query({ name, level, limit });
  if (json) return printJson(tail);
  for (const line of tail.lines) print([line.at, line.level, line.message, line.fields].filter(Boolean).join(" "));
}

async function stop(server: string, { data, json, kill, force, reason }: StopOptions): Promise<void> {
  await administer(data, async (administration) => {
    await administration.servers.end.mutate({ server, kill, force, reason }).catch((error: unknown) => {
      // The active manager may be gone before it has replied. Its successor shows whether it has stopped.
      if (!server.startsWith("configuration-manager-") || !isUnanswered(error)) throw error;
    });
    await waitFor(
      administration,
      server,
      `${server} has not stopped`,
      ({ state, pid }) => state === "down" && pid === null,
    );
  });
  if (json) printJson({ server, state: "down" });
  else printAdvice(`${server} is stopped; start it again with: redoubt server start ${server}`);
}

async function start(server: string, { data, json, reason }: ReasonOptions): Promise<void> {
  await administer(data, async (administration) => {
    await administration.servers.start.mutate({ server, reason });
    await waitFor(administration, server, `${server} is not up`, ({ state }) => state === "up");
  });
  printResult(json, { server, state: "up" }, `${server} is up`);
}

type ServerStatus = Awaited<
  ReturnType<Administration["cluster"]["status"]["query"]>
>["nodes"][number]["servers"][number];

async function waitFor(
  administration: Administration,
  name: string,
  problem: string,
  isDone: (server: ServerStatus) => boolean,
): Promise<void> {
  const progress = watchProgress(administration);
  for (let limit = performance.now() + DONE_LIMIT_MS; ;) {
    const { nodes } = await administration.cluster.status.query();
    const server = nodes.flatMap(({ servers }) => servers).find((each) => each.name === name);
    if (server && isDone(server)) return;
    if (server?.state === "starting" && (await progress.poll(performance.now())))
      limit = performance.now() + DONE_LIMIT_MS;
    if (performance.now() > limit) throw new CommandFailure(`${problem} after ${DONE_LIMIT_MS / 1000} s`);
    await pause(POLL_MS);
  }
}
