/** `redoubt signature`, and `pause` and `resume` for learning and automatic blocking. */
import { learnedModes } from "@redoubt/shared";
import { Argument, type Command } from "commander";
import { type Administration, administer, apiOf } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printAdvice, printJson, printResult, printTable, shortened } from "../../output.ts";
import { fullRequestId } from "../../request-id.ts";
import { type CommonOptions, subcommand, withCommonOptions } from "../shared-options.ts";
import { backtestLines, followBacktest } from "./backtest.ts";

type Overview = Awaited<ReturnType<Administration["signatures"]["overview"]["query"]>>;
type Pause = Overview["paused"][number];
type Reasoned = CommonOptions & { readonly reason: string };

const TITLES = { learning: "learning", blocking: "automatic blocking" } as const;
const PATTERN_SHOWN_MAX = 70;
const REASON = "reason to record in the audit log";
const INCOMPLETE = "The traffic regulator does not answer, so learned signatures are missing.";

export const describePause = ({ what, by, since, reason }: Pause): string =>
  `${TITLES[what]} is PAUSED since ${since} by ${by}: ${reason} (redoubt quarantine resume ${what})`;

const overviewOf = ({ data }: CommonOptions): Promise<Overview> => apiOf(data).signatures.overview.query();

export function registerSignatures(program: Command): void {
  const signatures = program.command("signature").description("manage the signatures learned from attacks");
  const list = signatures.command("list", { isDefault: true }).description("list signatures, newest first");
  withCommonOptions(list).action(async (options: CommonOptions) => {
    const overview = await overviewOf(options);
    if (!overview.isComplete) note(`warning: ${INCOMPLETE}`);
    if (options.json) return printJson(overview.signatures);
    printTable(
      ["signature", "operation", "mode", "hits", "from request", "matches"],
      overview.signatures.map(({ signatureId, operation, mode, hits, requestId, clauses }) => {
        const text = clauses.join("; or ");
        const pattern = text.length > PATTERN_SHOWN_MAX ? `${text.slice(0, PATTERN_SHOWN_MAX)}…` : text;
        return [signatureId, operation, mode, hits, shortened(requestId), pattern];
      }),
    );
    for (const pause of overview.paused) printAdvice(describePause(pause));
  });
  registerShow(signatures);
  registerLearning(signatures);
  registerChanges(signatures);
}

export function registerSwitches(parent: Command): void {
  registerSwitch(parent, "pause", "stop learning signatures, or stop blocking the senders of attacks");
  registerSwitch(parent, "resume", "resume learning or automatic blocking");
}

function registerShow(signatures: Command): void {
  const show = signatures.command("show <signature>").description("show a signature's pattern, origin, mode and hits");
  withCommonOptions(show).action(async (id: string, options: CommonOptions) => {
    const overview = await overviewOf(options);
    const signature = overview.signatures.find(({ signatureId }) => signatureId === id);
    if (!signature) throw new CommandFailure(overview.isComplete ? `There is no signature ${id}.` : INCOMPLETE);
    if (options.json) return printJson(signature);
    const { operation, clauses, mode, reason, hits, lastHitAt, requestId, check, learnedAt, expiresAt } = signature;
    print(`${id} matches a request to ${operation} if:`);
    for (const [index, clause] of clauses.entries()) print(`  ${index === 0 ? "  " : "or"} ${clause}`);
    print(`mode     ${mode}. ${reason}`);
    if (signature.awaitsRecheck)
      print("         It rejects nothing until the attack has failed under the current version.");
    print(`hits     ${hits}${lastHitAt === null ? "" : `, last at ${lastHitAt}`}`);
    print(`origin   request ${shortened(requestId)}${check === null ? "" : `, which failed ${check}`}, ${learnedAt}`);
    print(`expires  ${expiresAt ?? "never"}`);
  });
}

function registerLearning(signatures: Command): void {
  subcommand(signatures, "learning <requestId>", "show what was learned from a quarantined request").action(
    async (given: string, options: CommonOptions) => {
      const report = await administer(options.data, async (administration) =>
        administration.signatures.learning.query({ requestId: await fullRequestId(administration, given) }),
      );
      if (options.json) return printJson(report);
      if (!report) return print("The traffic regulator has no record of learning from this request.");
      const { state, runs, durationMs, guilty } = report;
      print(
        `${state}: ${runs} shadow runs${durationMs === null ? "" : ` in ${(durationMs / 1_000).toFixed(1)} s`}. ${report.note}`,
      );
      for (const { pointer, reason } of guilty) print(`  guilty: ${pointer || "(input)"}: ${reason}`);
      for (const id of report.signatures) print(`  signature: ${id}`);
    },
  );
}

function registerChanges(signatures: Command): void {
  subcommand(signatures, "backtest <signature>", "list the verified and quarantined requests that it matches").action(
    async (signatureId: string, { data, json }: CommonOptions) => {
      const result = await administer(data, async (administration) => {
        const { backtestId } = await administration.signatures.backtest.mutate({ signatureId });
        return followBacktest(administration, backtestId);
      });
      if (json) return printJson(result);
      for (const line of backtestLines(result)) print(line);
    },
  );
  subcommand(
    signatures,
    "mode <signature>",
    "make a learned signature reject, use the suspect lane, only count, or do nothing",
  )
    .addArgument(new Argument("<mode>", "what happens to a matching request").choices(learnedModes))
    .option("--skip-backtest", "enforce it without a backtest", false)
    .option("--reason <text>", REASON, "changed from the command line")
    .action(
      async (
        signatureId: string,
        mode: (typeof learnedModes)[number],
        options: Reasoned & { skipBacktest: boolean },
      ) => {
        const { data, reason, skipBacktest } = options;
        await apiOf(data).signatures.setMode.mutate({ signatureId, mode, reason, skipBacktest });
        printResult(options.json, { signatureId, mode }, `${signatureId}: ${mode}`);
      },
    );
  subcommand(signatures, "remove <signature>", "remove a signature; blocks stay, and a new attack can teach it again")
    .option("--reason <text>", REASON, "removed from the command line")
    .action(async (signatureId: string, { data, reason, json }: Reasoned) => {
      const done = await apiOf(data).signatures.remove.mutate({ signatureId, reason });
      printResult(json, done, `${signatureId}: removed`);
    });
}

function registerSwitch(parent: Command, verb: "pause" | "resume", description: string): void {
  subcommand(parent, verb, description)
    .addArgument(new Argument("<what>", `what to ${verb}`).choices(Object.keys(TITLES)))
    .option("--reason <text>", REASON, `${verb}d from the command line`)
    .action(async (what: Pause["what"], { data, reason, json }: Reasoned) => {
      const done = await apiOf(data).signatures.pause.mutate({ what, paused: verb === "pause", reason });
      if (json) return printJson(done);
      print(
        done.isApplied
          ? `${TITLES[what]} is ${verb}d`
          : "The change is saved, but the traffic regulator has not confirmed it. It applies once the regulator answers.",
      );
    });
}
