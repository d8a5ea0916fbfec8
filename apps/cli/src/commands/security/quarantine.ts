/** `redoubt quarantine`: review quarantined requests. */
import {
  checkTitle,
  findingTitles,
  isDecided,
  type ReviewChoice,
  reviewChoices,
  undecidedStates,
} from "@redoubt/shared";
import { type Command, Option } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printAdvice, printJson, printPreviewId, printTable, shortened } from "../../output.ts";
import { fullRequestId } from "../../request-id.ts";
import { type CommonOptions, previewOption, wholeNumber, withCommonOptions } from "../shared-options.ts";
import { registerJobs } from "./quarantine-jobs.ts";
import { registerReplay } from "./quarantine-replay.ts";
import { registerTwoPersonRule } from "./quarantine-two-person.ts";

export function registerQuarantine(program: Command): void {
  const quarantine = program.command("quarantine").description("review quarantined requests (log L1)");
  registerList(quarantine);
  registerShow(quarantine);
  registerGroups(quarantine);
  registerReplay(quarantine);
  registerDecision(quarantine, "run", "run the request, and lift the blocks that it caused");
  registerDecision(quarantine, "unblock", "lift the blocks that a rejected request caused, without running it");
  registerDecision(quarantine, "reject", "reject the request, and leave blocks as they are");
  registerDecision(quarantine, "block", "reject the request, block its sender and keep a signature of its payload");
  registerDecision(quarantine, "release", "lift its blocks; a held request runs, a rejected one only with --rerun");
  registerDecision(quarantine, "confirm", "the same as block");
  registerDecision(quarantine, "reopen", "undo a decision, so that the request can be reviewed again");
  registerJobs(quarantine);
  registerTwoPersonRule(quarantine);
}

function registerList(quarantine: Command): void {
  withCommonOptions(
    quarantine
      .command("list")
      .description("list quarantined requests, newest first")
      .option("--limit <n>", "maximum number of requests", wholeNumber(1), 100),
  ).action(async (options: CommonOptions & { limit: number }) => {
    const { items } = await administer(options.data, (administration) =>
      administration.quarantine.list.query({ limit: options.limit }),
    );
    const rows = items.map(({ requestId, operation, client, host, reason, check, at, state, heldUntil }) => ({
      requestId,
      operation,
      client,
      host,
      reason,
      check,
      at,
      state,
      ...(heldUntil === null ? {} : { heldUntil }),
    }));
    if (options.json) return printJson(rows);
    printTable(
      ["request", "operation", "client", "host", "reason", "failed check", "at", "state"],
      items.map((row) => [
        shortened(row.requestId),
        row.operation,
        row.client,
        row.host,
        row.reason,
        row.reason === "signature" || row.reason === "rule" ? row.check : checkTitle(row.check),
        row.at,
        row.stateTitle.toLowerCase() + (row.heldUntil === null ? "" : `, held until ${row.heldUntil}`),
      ]),
    );
  });
}

function registerShow(quarantine: Command): void {
  withCommonOptions(quarantine.command("show <requestId>").description("show the evidence for one request")).action(
    async (requestId: string, options: CommonOptions) => {
      const item = await administer(options.data, async (administration) =>
        administration.quarantine.item.query({ requestId: await fullRequestId(administration, requestId) }),
      );
      if (options.json) return printJson(item);
      const { difference } = item;
      if (difference?.actual)
        print(`${difference.field}: expected ${difference.expected}, actual ${difference.actual}`);
      else if (difference)
        printAdvice(
          `${difference.field}: see the expected and the actual value with: redoubt quarantine replay ${requestId}`,
        );
      print(
        `${[item.conclusion.title, item.verdict.sentence, ...item.conclusion.proof].join("\n")}\n\n${item.title}\nclient ${item.client}${item.clientName === null ? "" : ` (${item.clientName})`}, host ${item.host}, ${item.request.receivedAt}\n${item.summary}`,
      );
      const { offendingFields, run, who } = item;
      if (offendingFields.length > 0) print(`offending: ${offendingFields.join(", ")}`);
      if (who.returned && who.returned.how !== "failed")
        print(`${who.returned.how} by ${who.returned.by}: ${who.returned.reason}`);
      if (run?.runsAs)
        print(`run by ${run.by ?? "a reviewer"} as ${shortened(run.runsAs)}: ${run.replyStatus ?? run.outcome}`);
      if (item.heldUntil !== null)
        print(`held until ${item.heldUntil}: it runs once if released before then, and is rejected otherwise`);
      print(`shadow run: ${item.replay?.sentence ?? "not run"}`);
    },
  );
}

const GROUPINGS = ["payload", "signature", "cause"] as const;

function registerGroups(quarantine: Command): void {
  withCommonOptions(
    quarantine
      .command("groups")
      .description("list requests awaiting review, in groups")
      .addOption(new Option("--by <what>", "what a group has in common").choices(GROUPINGS).default("payload"))
      .option("--limit <n>", "maximum number of groups", wholeNumber(1, 500), 100),
  ).action(async (options: CommonOptions & { limit: number; by: (typeof GROUPINGS)[number] }) => {
    const { groups } = await administer(options.data, (administration) =>
      administration.quarantine.groups.query({ limit: options.limit, by: options.by, states: [...undecidedStates] }),
    );
    if (options.json) return printJson(groups);
    printTable(
      ["first request", "operation", "verdict", "requests", "clients", "signature", "last"],
      groups.map(({ first, findings, total, clients, signatureId, lastAt }) => [
        shortened(first.requestId),
        first.operation,
        findings.map((finding) => findingTitles[finding]).join(", "),
        total,
        clients.slice(0, 4).join(", ") + (clients.length > 4 ? ` and ${clients.length - 4} more` : ""),
        signatureId ?? first.signature ?? "",
        lastAt,
      ]),
    );
  });
}

const PAST = { release: "released", reject: "rejected", confirm: "confirmed", reopen: "reopened" } as const;
type Decision = keyof typeof PAST;

interface DecisionOptions extends CommonOptions {
  readonly reason: string;
  readonly rerun?: boolean;
  readonly samePayload?: boolean;
  readonly dryRun?: boolean;
  readonly preview?: string;
  readonly insist?: boolean;
}

function registerDecision(parent: Command, name: ReviewChoice | Decision, description: string): void {
  const isOld = name === "release" || name === "confirm";
  const { decision, rerun: runs } = isOld ? { decision: name, rerun: false } : reviewChoices[name];
  const command = withCommonOptions(
    parent
      .command(`${name} <requestId...>`, { hidden: isOld })
      .description(description)
      .option("--reason <text>", "reason to record in the audit log", `${PAST[decision]} from the command line`)
      .option(
        "--same-payload",
        `also apply to the other ${decision === "reopen" ? "reviewed" : "unreviewed"} requests with the same payload`,
      )
      .option("--dry-run", "print what it would do, and change nothing")
      .addOption(previewOption()),
  );
  if (name === "release")
    command.option("--rerun", "run the request again, with an ID derived from the original one", false);
  if (name === "release" || name === "run")
    command.option("--insist", "also run requests whose sender's key, account or permission was revoked");
  command.action((given: string[], options: DecisionOptions) =>
    administer(options.data, async (administration) => {
      const { quarantine } = administration;
      const { reason, rerun = runs, samePayload = false, dryRun, json, insist, preview: previewId } = options;
      const requestIds = await selectedRequests(administration, decision, given, samePayload);
      const question = { decision, requestIds, rerun, insist };
      if (name === "unblock" && (await quarantine.preview.mutate({ ...question, insist: true })).runs.length > 0)
        throw new CommandFailure("this would run a request that is held or awaits approval; use run or reject");
      if (dryRun) {
        const preview = await quarantine.preview.mutate(question);
        if (json) return printJson(preview);
        printEffects(requestIds, "nothing was changed (dry run)", preview.sentences);
        printRequests(preview);
        return preview.requestIds.length > 0 ? printPreviewId(preview.previewId) : undefined;
      }
      if (given.length > 1 || samePayload || decision === "reject") {
        const done = await quarantine.decide.mutate({ ...question, reason, previewId });
        if (json) return printJson(done);
        const follow = done.runs.length > 0 ? [`Results: redoubt quarantine decision wait ${done.jobId}`] : [];
        printEffects(done.requestIds, done.state, [...done.sentences, ...follow]);
        return printRequests(done);
      }
      const order = { requestId: requestIds.join(), reason, previewId };
      const done = await (decision === "release"
        ? quarantine.release.mutate({ ...order, rerun, insist })
        : quarantine[decision].mutate(order));
      return json ? printJson(done) : printEffects(requestIds, done.state, done.effects);
    }),
  );
}

async function selectedRequests(
  administration: Administration,
  decision: Decision,
  given: string[],
  samePayload: boolean,
): Promise<string[]> {
  const selected = new Set<string>();
  for (const part of given) {
    const requestId = await fullRequestId(administration, part);
    selected.add(requestId);
    if (!samePayload) continue;
    for (const { requestId: other, state, onQuarantine } of (await administration.quarantine.item.query({ requestId }))
      .samePayload) {
      const isUndecided = !isDecided(state);
      const hasRun = state === "released" && onQuarantine === "hold";
      if (decision === "reopen" ? !isUndecided && !hasRun : isUndecided) selected.add(other);
    }
  }
  return [...selected];
}

type Preview = Awaited<ReturnType<Administration["quarantine"]["preview"]["mutate"]>>;

function printRequests({ requests, revoked, requestIds }: Preview): void {
  const decided = new Set<string>(requestIds);
  if (requests.length === 0) return;
  printTable(
    ["request", "title", "client", "at", ""],
    requests.map(({ requestId, title, client, at }) => [
      shortened(requestId),
      title,
      client,
      at,
      decided.has(requestId) ? "" : "skipped",
    ]),
  );
  if (revoked.some(({ requestId }) => !decided.has(requestId)))
    print("Skipped requests stay in review. Reject them, or run them anyway with --insist.");
}

function printEffects(requestIds: readonly string[], state: string, effects: readonly string[]): void {
  print(`${requestIds.length === 1 ? shortened(requestIds.join()) : `${requestIds.length} requests`}: ${state}`);
  for (const effect of effects) printAdvice(`  ${effect}`);
}
