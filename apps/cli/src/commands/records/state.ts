/** `redoubt state` and `placement`: objects, their versions and provenance, and the replicas that store them. */
import { shellWord } from "@redoubt/shared";
import { type Command, Option } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { readEndTime } from "../../arguments/times.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printAdvice, printJson, printTable, shortened, state as coloured } from "../../output.ts";
import { requestIdText, fullRequestId } from "../../request-id.ts";
import { readSince } from "../history/options.ts";
import { type CommonOptions, duration, subcommand, wholeNumber } from "../shared-options.ts";
import { registerValue } from "./state-value.ts";

const PAGE_DEFAULT = 50;
const SHOW_MAX = 200;
const LIST_MAX = 500;
const UNCHECKED = { silent: "did not answer", joining: "is still fetching its history" } as const;

export function registerState(program: Command): void {
  const state = program.command("state").description("inspect objects, their placement and the state masters");
  registerShow(state);
  registerList(state);
  registerValue(state);
  registerCorrupt(state);
  registerPlacement(state);
}

interface ShowOptions extends CommonOptions {
  readonly limit: number;
  readonly before?: string;
}

function registerShow(state: Command): void {
  subcommand(
    state,
    "show",
    "show an object's newest versions with their status, checksums (C1 per replica, C2) and provenance",
  )
    .argument("<object>", "object name as type/key, such as account/1")
    .option("--limit <n>", `maximum number of versions, up to ${SHOW_MAX}`, wholeNumber(1, SHOW_MAX), PAGE_DEFAULT)
    .option("--before <place>", "show older versions, using the cursor printed with the previous page")
    .action(async (object: string, options: ShowOptions) => {
      const { limit, before } = options;
      const history = await apiOf(options.data).state.show.query({ object, limit, before });
      if (options.json) return printJson(history);
      const { placement } = history;
      print(history.object);
      if (placement)
        print(
          `object cluster ${placement.cluster}, epoch ${placement.epoch}, lease held by ${placement.holder}, stored on ${placement.members.join(", ")}`,
        );
      printTable(
        ["version", "epoch", "status", "C1", "C2", "request", "executed by", "tested by", "decided", "replicas"],
        history.versions.map((version) => [
          version.number,
          version.epoch,
          version.erasedAt ? `${version.status}, erased ${version.erasedAt}` : coloured(version.status),
          shortened(version.c1),
          shortened(version.c2),
          shortened(version.requestId),
          version.executionServer,
          version.testers.join(" ") || "–",
          version.slot === null ? "–" : `${version.at} in slot ${version.slot}`,
          version.replicas.map((replica) => describeCopy(replica, version.c1)).join(" ") || "–",
        ]),
      );
      for (const { server, cause } of history.unchecked)
        print(`${server} ${UNCHECKED[cause]}, so its copies were not checked`);
      if (history.versions.some(({ erasedAt }) => erasedAt))
        printAdvice(`who wrote the erased versions: redoubt history search --object ${shellWord(object)}`);
      if (history.droppedBefore)
        print(`retention has dropped the versions that were replaced before ${history.droppedBefore}`);
      else if (history.isCut && history.keptFrom)
        print(
          `versions before ${history.keptFrom} are outside the retention window: the masters keep only each object's newest one, and the rest come from the replicas`,
        );
      if (history.older) printAdvice(`older versions: redoubt state show ${object} --before ${history.older}`);
    });
}

function describeCopy(
  { server, c1, mark }: { server: string; c1: string; mark?: string | undefined },
  expected: string,
) {
  const short = server.replace("state-replica-", "");
  const trouble = mark === "corrupt" ? " CORRUPT" : mark === "unread" ? " unread" : c1 === expected ? "" : " DIFFERS";
  return `${short}${trouble}${mark === "repaired" ? " repaired" : ""}`;
}

interface CorruptOptions extends CommonOptions {
  readonly server: string;
  readonly object: string;
}

function registerCorrupt(state: Command): void {
  subcommand(
    state,
    "corrupt",
    "corrupt a record on a replica's disk, to test detection and repair (single-machine clusters only)",
  )
    .requiredOption("--server <server>", "replica to corrupt, such as state-replica-1")
    .requiredOption("--object <object>", "object whose newest verified version is corrupted, such as account/7")
    .action(async ({ data, server, object, json }: CorruptOptions) => {
      const done = await apiOf(data).state.corrupt.mutate({ server, object });
      if (json) return printJson(done);
      print(
        `flipped bytes of record ${done.record} in the journal of ${done.server}: ${done.object}, version ${done.version}`,
      );
      print(`${done.path}, ${done.bytes} bytes from offset ${done.offset}`);
    });
}

interface ListOptions extends CommonOptions {
  readonly limit: number;
  readonly after?: string;
  readonly request?: string;
  readonly server?: string;
  readonly since?: string;
  readonly until?: string;
  readonly last?: number | true;
  readonly status?: "pending" | "verified" | "invalid";
  readonly before?: string;
}

const LAST_DEFAULT_MS = 600_000;

function registerList(state: Command): void {
  subcommand(
    state,
    "list",
    "list objects by name; with --request, --server, --status or a time filter, list the matching versions and reads instead, newest first",
  )
    .argument("[prefix]", "only objects whose names start with this, such as account/1", "")
    .option("--request <id>", "versions written by this request (ID or ID prefix)", requestIdText)
    .option("--server <server>", "versions written by this execution server")
    .addOption(new Option("--status <status>", "versions with this status").choices(["pending", "verified", "invalid"]))
    .option("--last [duration]", "versions from the last 10 minutes, or from a period such as 90s, 2h or 7d", duration)
    .option(
      "--since <time>",
      "start of the range: a date (UTC), a time such as 2026-03-01T12:00Z, or how long ago, such as 6h",
      readSince,
    )
    .option("--until <time>", "end of the range; a date includes that whole day", readEndTime)
    .option("--limit <n>", `maximum number of entries, up to ${LIST_MAX}`, wholeNumber(1, LIST_MAX), PAGE_DEFAULT)
    .option("--after <object>", "when listing objects, start after this name")
    .option("--before <place>", "when listing versions, continue from the cursor printed with the previous page")
    .action(async (prefix: string, options: ListOptions) => {
      const { request, server, status, last, since, until, after, before } = options;
      const wantsVersions = [request, server, status, last, since, until].some((value) => value !== undefined);
      if (wantsVersions && (prefix !== "" || after !== undefined))
        throw new CommandFailure(
          "a prefix and --after list objects, and cannot be combined with --request, --server, --status, --last, --since or --until",
          2,
        );
      if (last !== undefined && since !== undefined)
        throw new CommandFailure("--last and --since cannot be combined", 2);
      if (!wantsVersions && before !== undefined)
        throw new CommandFailure("--before requires --request, --server, --status, --last, --since or --until", 2);
      await administer(options.data, (administration) =>
        wantsVersions ? listVersions(administration, options) : listObjects(administration, prefix, options),
      );
    });
}

async function listObjects(administration: Administration, prefix: string, options: ListOptions): Promise<void> {
  const { limit, after } = options;
  const objects = await administration.state.list.query({ prefix, limit, after });
  if (options.json) return printJson(objects);
  printTable(
    ["object", "versions", "newest", "status", "request", "decided"],
    objects.map(({ object, versions, head }) => [
      object,
      versions,
      `${head.number}, epoch ${head.epoch}`,
      coloured(head.status),
      shortened(head.requestId),
      head.at,
    ]),
  );
  const last = objects.at(-1);
  if (last && objects.length === limit)
    printAdvice(`more: redoubt state list ${prefix === "" ? "" : `${prefix} `}--after ${last.object}`);
}

async function listVersions(administration: Administration, options: ListOptions): Promise<void> {
  const { request, server: executionServer, status, last, until: to, before, limit } = options;
  const from =
    last === undefined ? options.since : new Date(Date.now() - (last === true ? LAST_DEFAULT_MS : last)).toISOString();
  const requestId = request === undefined ? undefined : await fullRequestId(administration, request);
  const page = await administration.state.versions.query({
    requestId,
    executionServer,
    status,
    from,
    to,
    before,
    limit,
    reads: true,
  });
  if (options.json) return printJson(page);
  printTable(
    ["object", "version", "epoch", "status", "C1", "request", "executed by", "tested by", "decided", "slot"],
    page.versions.map((version) => [
      version.object,
      version.number,
      version.epoch,
      coloured(version.status),
      shortened(version.c1),
      shortened(version.requestId),
      version.executionServer,
      version.testers.join(" ") || "–",
      version.status === "pending" ? "–" : version.at,
      version.slot ?? "–",
    ]),
  );
  printReasons(page.versions);
  if (page.unverifiedUnknown) print("no state replica responded, so pending and invalid versions are not shown");
  printReads(page.reads ?? []);
  if (page.next === null && page.keptFrom)
    print(`versions before ${page.keptFrom} are outside the retention window and were not searched`);
  if (page.next) print(`older versions: repeat the command with --before ${page.next}`);
}

type VersionPage = Awaited<ReturnType<Administration["state"]["versions"]["query"]>>;

/** Versions of one request mostly share the reason. */
function printReasons(versions: VersionPage["versions"]): void {
  const byReason = new Map<string, string[]>();
  for (const { object, number, requestId, why } of versions) {
    if (why === undefined) continue;
    const key = `request ${shortened(requestId)}: ${why}`;
    byReason.set(key, [...(byReason.get(key) ?? []), `${object} version ${number}`]);
  }
  for (const [reason, names] of byReason) print(`invalid: ${names.join(", ")}\n  ${reason}`);
}

function printReads(reads: NonNullable<VersionPage["reads"]>): void {
  if (reads.length === 0) return;
  print("\nreads:");
  printTable(
    ["object", "version", "by", "request", "its writes", "executed by", "at"],
    reads.map((read) => [
      read.object,
      read.number === 0 ? "none" : read.number,
      read.operation,
      shortened(read.requestId),
      read.status === "read" ? "none" : coloured(read.status),
      read.executionServer,
      read.at,
    ]),
  );
}

function registerPlacement(state: Command): void {
  subcommand(
    state,
    "placement",
    "show the epoch, lease holder, replicas and fault tolerance of each object cluster",
  ).action(async (options: CommonOptions) => {
    const placement = await apiOf(options.data).state.placement.query();
    if (options.json) return printJson(placement);
    printTable(
      ["object clusters", "epoch", "settled", "holder", "members", "tolerated now", "by design", "in sync since"],
      placement.groups.map((group) => [
        group.clusters.map(({ from, to }) => (from === to ? String(from) : `${from}–${to}`)).join(" "),
        group.epoch,
        group.settledEpoch === group.epoch ? "yes" : `not yet (${group.settledEpoch})`,
        group.holder,
        group.members
          .map(({ server, state, serverState }) => {
            const trouble = serverState === "up" ? "" : `, ${serverState}`;
            return state === "member" && trouble === "" ? server : `${server} (${state}${trouble})`;
          })
          .join(" "),
        group.faultsToleratedNow,
        group.faultsTolerated,
        group.fullyReplicatedAt ?? "–",
      ]),
    );
  });
}
