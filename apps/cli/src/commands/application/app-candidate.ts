/** `redoubt app candidate`: load a version that serves no requests, so that quarantined requests can be replayed on it. */
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { whileFollowing } from "../../long-actions.ts";
import { note, print, printAdvice, printJson, shortened } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";
import { lineOf, packed, type Upload } from "./app-bundle.ts";

interface CandidateOptions extends CommonOptions {
  readonly unload: boolean;
  readonly reason: string;
}

export function registerAppCandidate(app: Command): void {
  withCommonOptions(
    app
      .command("candidate")
      .argument("[folder]", "folder with the application's contract.ts; without it, show the candidate")
      .description("load a version that serves no requests, to replay quarantined requests on it")
      .option("--unload", "stop the candidate's workers and forget it", false)
      .option("--reason <text>", "reason to record in the audit log", "requested from the command line"),
  ).action(async (folder: string | undefined, { data, json, unload, reason }: CandidateOptions) => {
    if (unload && folder !== undefined) throw new CommandFailure("--unload takes no folder", 2);
    const { candidate } = await administer(data, async (administration) => {
      if (unload) await administration.applications.unloadCandidate.mutate({ reason });
      if (folder !== undefined) await loadCandidate(administration, await packed(folder), reason);
      return administration.applications.status.query();
    });
    if (json) return printJson(candidate);
    if (candidate === null) return print("no candidate is loaded");
    print(`version ${candidate.version} (${shortened(candidate.hash)}) is the candidate; it serves no requests`);
    printAdvice("replay a quarantined request on it with: redoubt quarantine replay ID --on candidate");
  });
}

/** Warns if the candidate could not be deployed as it is. */
export async function loadCandidate(administration: Administration, upload: Upload, reason: string): Promise<void> {
  const { applications } = administration;
  await applications.upload.mutate(upload);
  const loading = applications.loadCandidate.mutate({ hash: upload.hash, reason });
  const { problems } = await whileFollowing(administration, ["deployment"], loading);
  if (problems.length > 0)
    note(`the candidate is loaded, but cannot be deployed as it is:\n${problems.map(lineOf).join("\n")}`);
}
