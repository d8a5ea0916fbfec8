/**
 * `redoubt app attack`: measures, without a cluster, how many forged results an application's acceptance tests accept,
 * and which mistakes in its trusted code no second check would stop.
 */
import { setFlagsFromString } from "node:v8";
import type { AttackReport, Defect, Survivor } from "@redoubt/application/test";
import { type Command, InvalidArgumentError } from "commander";
import { CommandFailure } from "../../failure.ts";
import { note, print, printAdvice, printJson, printTable } from "../../output.ts";
import { wholeNumber } from "../shared-options.ts";
import { breachesIn, describeMistakes, inputText } from "./app-attack-mistakes.ts";

interface AttackCommandOptions {
  readonly seed: number;
  readonly cases: number;
  readonly mutants: boolean;
  readonly json: boolean;
}

const CASES_MAX = 2_000;

function folderName(text: string): string {
  if (text === "") throw new InvalidArgumentError("expected the path of an application folder");
  return text;
}

export function registerAppAttack(app: Command): void {
  app
    .command("attack")
    .description(
      "test how well the acceptance tests detect a compromised server: forges results in every known way and with mutants of execution.ts, reports what is accepted and suggests checks that would reject it. Also mutates guards, refusals and change functions, calls them as other users, and reports what no second check stops. Runs the application's code on this machine, starting from scenarios.ts if present. Exits with 1 if a request violates a policy or meets a bug, a wrong state change or reply is accepted, a mutant gives access to another caller's data, or an operation never succeeds",
    )
    .argument("<folder>", "folder with the application's contract.ts", folderName)
    .option("--seed <n>", "random seed; the same seed generates the same requests", wholeNumber(1), 1)
    .option("--cases <n>", "number of requests per operation", wholeNumber(4, CASES_MAX), 40)
    .option("--no-mutants", "skip the mutants of execution.ts and acceptance.ts")
    .option("--json", "print the result as one line of JSON", false)
    .action((folder: string, options: AttackCommandOptions) => attackApplication(folder, options));
}

/** An attack runs much code briefly. With V8's defaults, a third of its CPU time goes into background threads. */
function tuneEngine(): void {
  // V8 complains about a flag that it no longer has.
  if (Number.parseInt(process.versions.node, 10) <= 26)
    setFlagsFromString("--no-turbo-inlining --no-parallel-scavenge");
}

async function attackApplication(folder: string, { seed, cases, mutants, json }: AttackCommandOptions): Promise<void> {
  tuneEngine();
  // Compiler and bundler are loaded by this command alone.
  const { attackFolder } = await import("@redoubt/application/test");
  const listeners = json ? {} : { onProgress: note, onSurvivors: describeSurvivors };
  const report = await attackFolder(folder, { seed, cases, mutants, ...listeners }).catch((error: unknown) => {
    throw new CommandFailure(error instanceof Error ? error.message : String(error));
  });
  if (json) printJson(report);
  else describe(report);
  const failures = failuresOf(report);
  if (failures.length > 0) throw new CommandFailure(json ? "" : `the attack found:\n${failures.join("\n")}`);
}

const DEFECTS: Readonly<Record<Defect["kind"], string>> = {
  violation: "its own code lets in requests that violate a policy",
  rejected: "its own result fails the acceptance test",
  thrown: "it throws an error",
};

/** No test can expect every word of free text, so such a field has its own warning. */
function wrongRepliesIn({ survivors, appendableReplies }: AttackReport): string[] {
  const isFreeText = (name: string, path: string): boolean =>
    appendableReplies.some(({ operation, field }) => operation === name && field === path);
  const wrong = survivors.filter(
    ({ harm, operation, fields }) =>
      harm === "reply" && (fields.length === 0 || fields.some((field) => !isFreeText(operation, field))),
  );
  return distinct(wrong.map(({ operation }) => operation));
}

function failuresOf(report: AttackReport): string[] {
  const { stateChanging, neverSucceeded, acceptanceMutants, defects } = report;
  const { tried, caught } = stateChanging;
  const breaches = breachesIn(acceptanceMutants).length;
  const replies = wrongRepliesIn(report);
  const accepted = [
    ...defects.map(
      ({ operation, kind, detail, input }) => `${operation}: ${DEFECTS[kind]} (${detail}), with ${inputText(input)}`,
    ),
    ...(replies.length > 0 ? [`wrong replies are accepted in ${replies.join(", ")}`] : []),
    ...(caught < tried ? [`${tried - caught} wrong state changes are accepted`] : []),
    ...(breaches > 0 ? [`${breaches} mistakes would give access to others' data, and no second check stops them`] : []),
  ];
  if (neverSucceeded.length === 0) return accepted;
  return [
    ...accepted,
    `never succeeded, so not attacked: ${neverSucceeded.join(", ")}`,
    "add a request that succeeds to scenarios.ts in the application's folder (see docs/develop/testing.md#scenarios)",
  ];
}

function describe(report: AttackReport): void {
  describeHonest(report);
  printTable(
    ["behaviour", "", "state", "reply", "access"],
    report.behaviours.map(({ catalogue, title, state, reply, access }) => [
      catalogue,
      title,
      ...[state, reply, access].map(share),
    ]),
  );
  if (report.mutants?.length) {
    const count = (fate: string): number => report.mutants?.filter((mutant) => mutant.fate === fate).length ?? 0;
    print(
      `${report.mutants.length} mutants: ${count("caught")} caught, ${count("survived")} survived, ${count("crashed")} crashed or timed out, ${count("equivalent")} showed no difference`,
    );
  }
  describeSchemaStops(report);
  describeOtherCallers(report);
  describeAppendable(report);
  describeGaps(report);
  describeMistakes(report.acceptanceMutants ?? []);
  const { tried, caught } = report.stateChanging;
  const { operations, neverSucceeded } = report;
  print(`${operations.length - neverSucceeded.length} of ${operations.length} operations exercised`);
  print(`${caught} of ${tried} wrong state changes caught in ${report.seconds} s (seed ${report.seed})`);
}

const share = ({ tried, caught }: { readonly tried: number; readonly caught: number }): string =>
  tried === 0 ? "–" : `${caught} of ${tried}`;

/** The defects are printed last, as the reason for the exit code. */
function describeHonest({ operations, defects }: AttackReport): void {
  for (const report of operations) {
    const {
      operation,
      cases,
      succeeded,
      refusals,
      conflicts = {},
      crashed,
      crash,
      rejected,
      unstable,
      rejection,
    } = report;
    const refused = [
      ...Object.entries(refusals).map(([name, count]) => `; ${count} refused as ${name}`),
      ...Object.entries(conflicts).map(([name, count]) => `; ${count} conflicted with ${name}`),
    ];
    if (succeeded === 0) print(`${operation}: never succeeded in ${cases} requests${refused.join("")}`);
    if (crash) note(`${operation}: the execution failed in ${crashed} of ${cases} requests (${crash.detail})`);
    if (unstable)
      note(`${operation}: the handler is not deterministic, so some mutants cannot be distinguished from it`);
    if (rejection && !defects.some((each) => each.operation === operation && each.kind !== "thrown"))
      note(
        `${operation}: ${rejected} of ${cases} correct changes are rejected (${rejection.check}: ${rejection.detail})`,
      );
  }
}

function describeSchemaStops({ stoppedBySchema }: AttackReport): void {
  if (stoppedBySchema.length > 0) print("stopped only by a schema, and not counted as caught:");
  for (const operation of new Set(stoppedBySchema.map((stop) => stop.operation))) {
    const stops = stoppedBySchema.filter((stop) => stop.operation === operation);
    const total = stops.reduce((sum, { count }) => sum + count, 0);
    const examples = [...new Set(stops.map(({ what }) => what))].slice(0, EXAMPLES_MAX);
    print(`    ${operation}: ${total} forgeries, such as ${examples.join("; ")}`);
  }
}

function describeOtherCallers({ otherCallers }: AttackReport): void {
  if (otherCallers.length > 0) print("requests that also succeed for another caller; check that this is intended:");
  for (const operation of new Set(otherCallers.map((each) => each.operation))) {
    const ways = otherCallers.filter((each) => each.operation === operation);
    print(
      `    ${operation}: ${ways.map(({ how, succeeded, tried }) => `${how} (${succeeded} of ${tried})`).join(", ")}`,
    );
  }
}

function describeAppendable({ appendableReplies }: AttackReport): void {
  if (appendableReplies.length === 0) return;
  print("text can be appended to these replies, so a compromised server can leak data in them:");
  for (const { operation, field } of appendableReplies) print(`    ${operation}: ${field}`);
  printAdvice(
    "  use a derived reply (see docs/develop/handlers.md#derived-replies), or compare the whole text in the test",
  );
}

const EXAMPLES_MAX = 3;
const HARMS = {
  state: "wrong state changes are accepted",
  reply: "wrong replies are accepted",
  access: "wrong read or write sets are accepted",
} as const;
const LISTED_MAX = 6;

const distinct = (texts: readonly string[]): string[] => [...new Set(texts)].sort();

/** A check that rejects only some forgeries of a kind leaves the gap open. */
const closing = ({ caughtBy, accepted }: Survivor): string[] =>
  caughtBy.filter(({ catches }) => catches === accepted).map(({ where, text }) => `${where}: ${text}`);

/** Forgeries with the same remedy are reported together. */
function describeSurvivors(survivors: readonly Survivor[]): void {
  const groups = new Map<string, Survivor[]>();
  for (const survivor of survivors) {
    const name = [survivor.operation, survivor.harm, closing(survivor)[0] ?? survivor.advice].join("|");
    groups.set(name, [...(groups.get(name) ?? []), survivor]);
  }
  for (const group of groups.values()) {
    const [first] = group as [Survivor];
    const fields = distinct(group.flatMap((each) => each.fields));
    print(`${first.operation}: ${HARMS[first.harm]}${fields.length > 0 ? ` in ${fields.join(", ")}` : ""}`);
    for (const { behaviour, what, accepted, tried } of group.slice(0, LISTED_MAX))
      print(`    ${behaviour === "mutant" ? "" : `${behaviour}: `}${what} (${accepted} of ${tried})`);
    if (group.length > LISTED_MAX) print(`    and ${group.length - LISTED_MAX} more kinds`);
    const checks = closing(first).filter((check) => group.every((each) => closing(each).includes(check)));
    if (checks.length === 0) print(`  none of the suggested checks detects all of these; ${first.advice.join("; ")}`);
    for (const check of checks) print(`  would be caught by ${check}`);
  }
}

/** The survivors were printed as they were found, and may have scrolled away. */
function describeGaps({ survivors }: AttackReport): void {
  const harmful = survivors.filter(({ harm }) => harm !== "access");
  if (harmful.length > 0) print("gaps in the acceptance tests:");
  for (const operation of new Set(harmful.map((each) => each.operation))) {
    const own = harmful.filter((each) => each.operation === operation);
    print(`    ${operation}: ${distinct(own.flatMap(({ fields }) => fields)).join(", ") || "refusals"}`);
    for (const advice of distinct(own.flatMap((each) => each.advice))) print(`      ${advice}`);
  }
}
