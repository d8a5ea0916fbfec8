/** `redoubt quarantine replay`: run a quarantined request without effects, and print what it would do. */
import { type Command, Option } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { fullVersionHash } from "../../arguments/version-hash.ts";
import { CommandFailure } from "../../failure.ts";
import { print, printJson, printTable } from "../../output.ts";
import { requestIdText, fullRequestId } from "../../request-id.ts";
import { packed } from "../application/app-bundle.ts";
import { loadCandidate } from "../application/app-candidate.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

interface ReplayOptions extends CommonOptions {
  readonly on: string;
  readonly app?: string;
  readonly reason?: string;
  readonly unmask: boolean;
}

type Replay = Awaited<ReturnType<Administration["quarantine"]["replay"]["mutate"]>>;

const DEFAULT_REASON = "replayed from the command line";

export function registerReplay(quarantine: Command): void {
  withCommonOptions(
    quarantine
      .command("replay")
      .argument("<requestId>", "request ID, or its first 6 or more digits", requestIdText)
      .description(
        "run a request without any effect, and show its verdict, reply and state changes (audited); exits with 1 unless it passes",
      )
      .option("--on <version>", "application version: current, candidate, or the hash of an earlier one", "current")
      .addOption(
        new Option("--app <folder>", "load this application as the candidate, and replay on it").conflicts("on"),
      )
      .option("--reason <text>", "reason to record in the audit log; required with --unmask")
      .option("--unmask", "show sensitive and confidential values too", false),
  ).action(async (given: string, options: ReplayOptions) => {
    const { unmask, app, on } = options;
    const reason = options.reason ?? (unmask ? undefined : DEFAULT_REASON);
    if (reason === undefined) throw new CommandFailure("--unmask needs --reason", 2);
    const replay = await administer(options.data, async (administration) => {
      const requestId = await fullRequestId(administration, given);
      const upload = app === undefined ? undefined : await packed(app);
      const version = upload?.hash ?? (await hashOf(administration, on));
      if (upload && !(await isLoaded(administration, version))) await loadCandidate(administration, upload, reason);
      return administration.quarantine.replay.mutate({ requestId, version, reason, unmask });
    });
    if (options.json) printJson(replay);
    else printReplay(replay);
    if (replay.outcome !== "passed") throw new CommandFailure("");
  });
}

const isLoaded = async ({ quarantine }: Administration, version: string): Promise<boolean> =>
  (await quarantine.replayVersions.query()).some(({ hash }) => hash === version);

async function hashOf({ quarantine }: Administration, on: string): Promise<string> {
  const versions = await quarantine.replayVersions.query();
  if (on !== "current" && on !== "candidate") return fullVersionHash(on, versions, "--on");
  const named = versions.find(({ role }) => role === on);
  if (!named) throw new CommandFailure("no candidate is loaded; load one with: redoubt app candidate FOLDER");
  return named.hash;
}

function printReplay({ sentence, advice, executionServer, testers, difference, changes }: Replay): void {
  print(`${sentence}\nNothing took effect. ${advice}`);
  if (difference?.actual) print(`${difference.field}: expected ${difference.expected}, actual ${difference.actual}`);
  if (executionServer !== null)
    print(`Run on ${executionServer}${testers.length > 0 ? `, tested by ${testers.join(", ")}` : ""}.`);
  if (changes === null) return;
  const { reply, objects, effects, internalWrites, truncated, masked } = changes;
  print(`\nReply: ${reply.status ?? "no status"} ${reply.body}\n`);
  const rows = objects.flatMap(({ object, change, fields }) =>
    fields.length === 0
      ? [[object, change, "", "", ""]]
      : fields.map(({ field, before, after }) => [object, change, field || "(all)", before ?? "–", after ?? "–"]),
  );
  if (rows.length > 0) printTable(["object", "change", "field", "before", "after"], rows);
  else if (!truncated) print("No object would change.");
  if (effects.length > 0) print(`Effects that it would send: ${effects.join(", ")}.`);
  if (internalWrites > 0) print(`Index entries that it would update: ${internalWrites}.`);
  if (truncated) print("The result is too large to show in full.");
  if (masked) print("Confidential values are masked; --unmask --reason TEXT shows them.");
}
