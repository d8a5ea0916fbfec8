/**
 * `redoubt app check|deploy|versions|rollback`: validate, deploy without downtime, list and roll back application
 * versions.
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { type Command, Option } from "commander";
import { fullVersionHash } from "../../arguments/version-hash.ts";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { whileFollowing } from "../../long-actions.ts";
import { note, print, printAdvice, printJson, printTable, shortened } from "../../output.ts";
import { currentConnection } from "../../remote/options.ts";
import { describeBuild, untilActive } from "./app-builds.ts";
import { lineOf, pack, packed, type Problem, uncheckedLines } from "./app-bundle.ts";
import { type CommonOptions, wholeNumber, withCommonOptions } from "../shared-options.ts";

export const TRIAL_REQUESTS = 1_000;

interface ConsentOptions extends CommonOptions {
  readonly accept?: string[];
}

interface DeployOptions extends ConsentOptions {
  readonly trial: number;
  readonly wait: boolean;
  readonly reason: string;
}

interface RollbackOptions extends ConsentOptions {
  readonly to?: string;
  readonly reason: string;
}

const acceptOption = (): Option =>
  new Option(
    "--accept <changes>",
    "consent to changes that open a policy or break clients, as the refusal names them, such as policy:payslip,input:transfer",
  ).argParser((text, earlier: string[] = []) => [...earlier, ...text.split(",").map((each) => each.trim())]);

export function registerAppVersions(app: Command): void {
  withCommonOptions(
    app
      .command("check")
      .argument("<folder>", "folder with the application's contract.ts")
      .addOption(acceptOption())
      .description(
        "validate an application and check that it is compatible with the active version; exits with 1 if it cannot be deployed",
      ),
  ).action(check);
  withCommonOptions(
    app
      .command("deploy")
      .argument("<folder>", "folder with the application's contract.ts")
      .option(
        "--trial <n>",
        "length of the trial (canary) period in requests, during which the circuit breaker counts all failures together",
        wholeNumber(0),
        TRIAL_REQUESTS,
      )
      .addOption(acceptOption())
      .option("--no-wait", "do not wait for new indexes to be built; app versions shows their progress")
      .option("--reason <text>", "reason to record in the audit log", "deployed from the command line")
      .description("deploy a new version without downtime; requests in flight finish on the version they started with"),
  ).action(deploy);
  withCommonOptions(
    app
      .command("versions")
      .description("list all deployed versions, their trial progress, index builds and the circuit breakers"),
  ).action(versions);
  withCommonOptions(
    app
      .command("rollback")
      .option("--to <hash>", "hash of the version to restore (default: the previous version)")
      .addOption(acceptOption())
      .option("--reason <text>", "reason to record in the audit log", "rolled back from the command line")
      .description("roll back to an earlier version"),
  ).action(rollback);
}

const hasCluster = (data: string): boolean =>
  currentConnection().url !== undefined || existsSync(join(resolve(data), "run", "endpoints.json"));

async function check(folder: string, options: ConsentOptions): Promise<void> {
  const outcome = await pack(folder);
  if (!outcome.ok)
    return refuse(options, { hash: null, version: null, comparedWith: null, problems: outcome.problems });
  const { content, edits, ...made } = outcome;
  if (!hasCluster(options.data)) {
    if (edits.length > 0)
      refuse(options, { hash: made.hash, version: made.version, comparedWith: null, problems: edits });
    if (options.json) return printJson({ ...made, comparedWith: null, problems: [], notes: [], rollback: null });
    print(
      `version ${made.version} (${shortened(made.hash)}) is valid; no cluster is running, so compatibility was not checked`,
    );
    for (const line of uncheckedLines(made.unchecked)) print(line);
    return;
  }
  const result = await administer(options.data, async ({ applications }) => {
    await applications.upload.mutate({ hash: made.hash, content });
    return applications.check.query({ hash: made.hash, accept: options.accept });
  });
  if (result.problems.length > 0) return refuse(options, result);
  if (options.json) return printJson({ ...result, unchecked: made.unchecked });
  print(`version ${result.version} (${shortened(result.hash)}) can replace ${shortened(result.comparedWith)}`);
  for (const each of result.consents) print(`  accepted: ${lineOf(each)}`);
  for (const each of result.notes) print(`  note: ${lineOf(each)}`);
  print(`it ${result.rollback.possible ? "can" : "cannot"} be rolled back. ${result.rollback.sentence}`);
  for (const line of uncheckedLines(made.unchecked)) print(line);
}

function refuse<Result extends { readonly problems: readonly Problem[] }>(
  options: CommonOptions,
  result: Result,
): never {
  if (options.json) printJson(result);
  throw new CommandFailure(options.json ? "" : `refused:\n${result.problems.map(lineOf).join("\n")}`);
}

async function deploy(folder: string, options: DeployOptions): Promise<void> {
  const deployed = await administer(options.data, async (administration) => {
    const { hash, content } = await packed(folder);
    await administration.applications.upload.mutate({ hash, content });
    await printWarnings(administration, { hash, accept: options.accept });
    const request = { hash, accept: options.accept, trialRequests: options.trial, reason: options.reason };
    const deploying = administration.applications.deploy.mutate(request);
    const started = await whileFollowing(administration, ["deployment"], deploying);
    return options.wait ? untilActive(administration, started) : started;
  });
  if (options.json) printJson(deployed);
  else {
    const state = deployed.state === "building" ? "becomes active when its indexes are built" : "is now active";
    print(`version ${deployed.version} (${shortened(deployed.hash)}) ${state}`);
  }
}

async function printWarnings(
  administration: Administration,
  proposal: { hash: string; accept: string[] | undefined },
): Promise<void> {
  const { problems, consents, notes, rollback } = await administration.applications.check.query(proposal);
  if (problems.length > 0) return;
  for (const each of consents) note(`accepted: ${lineOf(each)}`);
  for (const each of notes) note(`note: ${lineOf(each)}`);
  if (rollback.sentence !== "") note(rollback.sentence);
}

async function versions(options: CommonOptions): Promise<void> {
  const status = await administer(options.data, ({ applications }) => applications.status.query());
  if (options.json) return printJson(status);
  printTable(
    ["version", "hash", "state", "trial", "deployed", "by", "servers"],
    status.versions.map((version) => [
      version.version,
      shortened(version.hash),
      version.state,
      version.trial ? `${version.trial.requests} of ${version.trial.of}` : "–",
      version.deployedAt,
      version.deployedBy,
      `${version.servers.loaded} of ${version.servers.of}`,
    ]),
  );
  if (status.breakers.length > 0) {
    print("");
    printTable(
      ["breaker", "check", "version", "state", "clients", "withheld"],
      status.breakers.map((circuit) => [
        circuit.operation,
        circuit.check,
        shortened(circuit.applicationVersion),
        circuit.state,
        `${circuit.principals} of ${circuit.principalsNeeded}`,
        circuit.withheld,
      ]),
    );
  }
  if (status.build && (status.build.state !== "done" || status.build.isCleaning))
    print(`\n${describeBuild(status.build)}`);
  if (status.candidate)
    print(`\ncandidate for replays: version ${status.candidate.version} (${shortened(status.candidate.hash)})`);
  if (status.rollback) printAdvice(`\nredoubt app rollback: ${status.rollback.sentence}`);
}

async function rollback(options: RollbackOptions): Promise<void> {
  const restored = await administer(options.data, async (administration) => {
    const { applications } = administration;
    const { to, reason, accept } = options;
    const status = await applications.status.query();
    const target = to === undefined ? {} : { to: fullVersionHash(to, status.versions) };
    const { rollback: offer } = target.to ? await applications.status.query({ rollbackTo: target.to }) : status;
    if (offer?.possible && offer.consents.every((each) => accept?.includes(each.accept))) note(offer.sentence);
    const returning = applications.rollback.mutate({ ...target, reason, accept });
    return untilActive(administration, await whileFollowing(administration, ["deployment"], returning));
  });
  if (options.json) printJson(restored);
  else print(`version ${restored.version} (${shortened(restored.hash)}) is active again`);
}
