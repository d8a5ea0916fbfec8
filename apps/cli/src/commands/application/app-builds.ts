/** Follows and cancels the deployments that change indexes. */
import { setTimeout as pause } from "node:timers/promises";
import { conflictSentence } from "@redoubt/shared";
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { CommandFailure } from "../../failure.ts";
import { note, print, printJson } from "../../output.ts";
import { type CommonOptions, withCommonOptions } from "../shared-options.ts";

type Status = Awaited<ReturnType<Administration["applications"]["status"]["query"]>>;
type Version = Status["versions"][number];
type Build = NonNullable<Status["build"]>;

const POLL_MS = 1_000;
/** A build goes on after a restart of the manager, so the command waits for one. */
const UNREACHABLE_MS = 60_000;

export function registerAppCancel(app: Command): void {
  withCommonOptions(
    app
      .command("cancel")
      .option("--reason <text>", "reason to record in the audit log", "cancelled from the command line")
      .description("cancel the deployment or rollback that is building indexes; the active version stays"),
  ).action(async ({ data, json, reason }: CommonOptions & { readonly reason: string }) => {
    const build = await administer(data, ({ applications }) => applications.cancelBuild.mutate({ reason }));
    if (json) printJson(build);
    else print(describeBuild(build));
  });
}

export function describeBuild({ version, state, detail, duplicates, isCleaning }: Build): string {
  if (state === "building") return `changing indexes for version ${version}: ${detail}`;
  const cleaning = isCleaning ? ["unused index objects are being deleted in the background"] : [];
  if (state === "done") return [`the indexes of version ${version} are in place`, ...cleaning].join("; ");
  const pairs = duplicates.map(conflictSentence);
  return [`version ${version} was not activated: ${detail}`, ...pairs].join("\n");
}

/** Writes the progress to standard error until the version is active. Throws if its build ends otherwise. */
export async function untilActive({ applications }: Administration, started: Version): Promise<Version> {
  let shown = "";
  for (let answeredAt = performance.now(); started.state === "building"; await pause(POLL_MS)) {
    const status = await applications.status.query().catch((error: unknown) => {
      if (performance.now() - answeredAt < UNREACHABLE_MS) return undefined;
      note("the build continues when the cluster runs; follow it with: redoubt app versions");
      throw error;
    });
    const build = status?.build;
    if (!build) continue;
    answeredAt = performance.now();
    const active = status.versions.find(({ hash }) => hash === started.hash && hash === status.current);
    if (active) return active;
    if (build.hash !== started.hash)
      throw new CommandFailure("another deployment has begun; see: redoubt app versions");
    const text = describeBuild(build);
    if (build.state === "failed" || build.state === "cancelled") throw new CommandFailure(text);
    if (shown === "") note("the build goes on if you interrupt this command; stop it with: redoubt app cancel");
    if (text !== shown) note(text);
    shown = text;
  }
  return started;
}
