/** `redoubt status`, `nodes`: what runs where, and what it tolerates. */
import {
  describeSeparation,
  describeTask,
  NOT_SEPARATED,
  type Separation,
  separationWarning,
  tasksOf,
  formatRole,
} from "@redoubt/shared";
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { isPlainJoinedHost } from "../../data-folder.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printAdvice, printJson, printTable, state } from "../../output.ts";
import { currentConnection } from "../../remote/options.ts";
import { describeAction } from "../../long-actions.ts";
import { describePause } from "../security/signatures.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";
import { describeBackups } from "./backup.ts";
import { type JoinedStatus, printJoinedStatus } from "./joined-status.ts";
import { printDomains } from "./status-domains.ts";
import { printHealth } from "./status-health.ts";
import { launch } from "./up.ts";

interface Confined {
  readonly name: string;
  readonly confinement?: { readonly sentence: string };
}

/** Servers with the same confinement share a line. */
function printConfinement(servers: readonly Confined[]): void {
  const byText = new Map<string, string[]>();
  for (const { name, confinement } of servers) {
    if (confinement === undefined) continue;
    byText.set(confinement.sentence, [...(byText.get(confinement.sentence) ?? []), name]);
  }
  for (const [sentence, names] of byText) print(`\nworkers of ${names.join(", ")}: ${sentence}`);
}

/** Servers with the same separation share a line. Those with none are named in the warning at the top. */
function printSeparation(servers: readonly { readonly name: string; readonly separation?: Separation }[]): void {
  const byText = new Map<string, string[]>();
  for (const { name, separation } of servers) {
    if (separation === undefined || separation.mechanism === "none") continue;
    const text = describeSeparation(separation);
    byText.set(text, [...(byText.get(text) ?? []), name]);
  }
  for (const [text, names] of byText) print(`\nseparation of ${names.join(", ")}: ${text}`);
}

const roleOf = ({ role, lag }: { role: string; lag?: number }): string =>
  lag === undefined ? formatRole(role) : `${formatRole(role)}, ${lag} record${lag === 1 ? "" : "s"} behind`;

const POSTGRES_SOURCES = {
  installed: "installed",
  "conda-forge": "conda-forge build",
  npm: "npm build (not for production)",
} as const;

const CHECK_RESULTS = {
  ok: "the cluster serves and tolerates the faults it is designed for",
  degraded: "the cluster serves, but a part of it has failed or is not ready",
  outage: "the cluster cannot serve",
} as const;

/** For monitoring systems. A manager that does not answer fails the command like any other, with exit code 1. */
async function check({ data, json }: CommonOptions): Promise<void> {
  const result = await administer(data, (administration) => administration.monitoring.check.query());
  const lines = [...result.problems, ...(result.warnings ?? []).map((warning) => `warning: ${warning}`)];
  if (json) printJson(result);
  else print([`${result.state.toUpperCase()}: ${CHECK_RESULTS[result.state]}`, ...lines].join("\n  "));
  if (result.state !== "ok") throw new CommandFailure("the health check failed");
}

/** Fails unless the node takes part in its cluster. */
async function joinedHostStatus({ data, json }: CommonOptions): Promise<void> {
  const status = (await launch({ command: "status", data })) as JoinedStatus;
  if (json) printJson(status);
  else printJoinedStatus(status);
  if (status.problem !== null) throw new CommandFailure(status.problem);
}

export function registerStatus(program: Command): void {
  withCommonOptions(
    program
      .command("status")
      .description("show servers, fault tolerance, disks, certificates and databases")
      .option(
        "--check",
        "exit 1 if the cluster cannot serve, or a server, disk, database or certificate has failed",
        false,
      ),
  ).action(async (options: CommonOptions & { readonly check: boolean }) => {
    if (currentConnection().url === undefined && isPlainJoinedHost(options.data)) return joinedHostStatus(options);
    if (options.check) return check(options);
    const {
      asOf: _asOf,
      clientReplies: _clientReplies,
      ...status
    } = await administer(options.data, (administration) => administration.cluster.status.query());
    if (options.json) return printJson(status);
    print(`${status.cluster.name}, profile ${status.cluster.profile}, since ${status.cluster.startedAt}`);
    print(`Redoubt ${status.version}, data format ${status.dataFormat}\n`);
    const servers = status.nodes.flatMap((node) => node.servers);
    const warning = separationWarning(servers);
    if (warning !== undefined) printAdvice(`WARNING: ${NOT_SEPARATED}.\n${warning}\n`);
    printTable(
      ["node", "server", "pid", "state", "role"],
      status.nodes.flatMap((node) =>
        node.servers.map((server) => [node.name, server.name, server.pid ?? "–", state(server.state), roleOf(server)]),
      ),
    );
    print("");
    printTable(
      ["component", "wanted", "live", "quorum", "faults tolerated now", "by design"],
      Object.entries(status.degrees).map(([component, degree]) => [
        component,
        degree.wanted,
        degree.live,
        degree.quorum,
        degree.faultsToleratedNow,
        degree.faultsToleratedByDesign,
      ]),
    );
    for (const [component, held] of Object.entries(status.history ?? {}))
      print(`${component}s with all of the history: ${held.complete} of ${held.servers}`);
    for (const { name, unready } of servers) if (unready) print(`${name} is not ready to take over: ${unready}`);
    printDomains(status.domains);
    printSeparation(servers);
    printConfinement(servers);
    for (const { version, source, programs, databases } of status.postgres)
      print(`\ndatabases ${databases.join(", ")}: PostgreSQL ${version}, ${POSTGRES_SOURCES[source]} in ${programs}`);
    print(`\nL1 ${status.logs.L1}   L2 ${status.logs.L2}   L3 ${status.logs.L3}`);
    print(describeBackups(status.backup));
    for (const action of status.actions ?? []) printAdvice(describeAction(action));
    for (const task of tasksOf(status.actions)) print(describeTask(task));
    if (status.development)
      print(
        "development mode: clients see failed checks and error texts (see docs/develop/versions.md#development-mode)",
      );
    for (const pause of status.paused ?? []) printAdvice(describePause(pause));
    printHealth(status.health);
  });
}

export function registerAgents(node: Command): void {
  const agent = node.command("agent").description("inspect the node agents");
  withCommonOptions(agent.command("list").description("list nodes with their agents, slots and last heartbeat")).action(
    async (options: CommonOptions) => {
      const nodes = await administer(options.data, (administration) => administration.cluster.nodes.query());
      if (options.json) return printJson(nodes);
      printTable(
        ["node", "address", "agent pid", "state", "slots used", "last heartbeat", "version"],
        nodes.map((node) => [
          node.name,
          node.address,
          node.pid ?? "–",
          state(node.state),
          `${node.slotsUsed}/${node.slots}`,
          node.lastHeartbeatAt ?? "never",
          node.version ?? "-",
        ]),
      );
    },
  );
}
