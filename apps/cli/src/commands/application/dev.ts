/**
 * `redoubt dev`: a development cluster with its own data folder. Every valid change to the source files is deployed at
 * once. An invalid change is reported, and the previous version keeps running.
 */
import { existsSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import type { Command } from "commander";
import { administer } from "../../administration.ts";
import { ApplicationLog } from "../../application-log.ts";
import { note } from "../../output.ts";
import { watchSources } from "../../watch-sources.ts";
import { untilActive } from "./app-builds.ts";
import { bundle, lineOf, type Problem } from "./app-bundle.ts";
import { TRIAL_REQUESTS } from "./app-versions.ts";
import { wholeNumber } from "../shared-options.ts";
import { up } from "../cluster/up.ts";

const DATA = ".redoubt-dev";
const LOG_POLL_MS = 200;

export function registerDev(program: Command): void {
  program
    .command("dev")
    .argument("[folder]", "folder with contract.ts, execution.ts and acceptance.ts", ".")
    .description("run an application in a development cluster and redeploy it whenever a file changes")
    .option("--port-base <n>", "first port of a block of 100 (default at the first start: 7400)", wholeNumber(0))
    .option("--data <dir>", `data folder, kept between runs (default: ${DATA} in the application's folder)`)
    .action((folder: string, options: { readonly portBase?: number; readonly data?: string }) => {
      const data = options.data ?? join(relative("", folder), DATA);
      // The record of an earlier run names the application as it was then.
      const isFirst = !existsSync(join(data, "cluster.json"));
      const first = isFirst ? { app: folder } : {};
      const port = options.portBase === undefined ? {} : { portBase: options.portBase };
      return up({ ...first, ...port, data }, (interrupted) => {
        printApplicationLog(data, interrupted);
        void serveChanges(resolve(folder), data, !isFirst, interrupted);
      });
    });
}

/** Deploys each change in turn until interrupted. */
async function serveChanges(folder: string, data: string, isChanged: boolean, interrupted: AbortSignal): Promise<void> {
  let last = Promise.resolve();
  const serve = (): void => {
    last = last
      .then(() => serveNow(folder, data))
      .then(note, (error: Error) => {
        if (!interrupted.aborted) note(error.message);
      });
  };
  const onError = (error: Error): void => note(`changes in ${folder} may go unnoticed: ${error.message}`);
  await watchSources({ folder, data, onChange: serve, onError, signal: interrupted });
  if (isChanged) serve();
  note(`watching ${folder} for changes`);
}

function printApplicationLog(data: string, interrupted: AbortSignal): void {
  const log = new ApplicationLog(join(data, "logs"));
  const timer = setInterval(() => {
    try {
      for (const text of log.read()) note(text);
    } catch (error) {
      clearInterval(timer);
      note(`the application's output is no longer shown: ${error instanceof Error ? error.message : error}`);
    }
  }, LOG_POLL_MS);
  interrupted.addEventListener("abort", () => clearInterval(timer));
}

/** Returns the message to print. */
async function serveNow(folder: string, data: string): Promise<string> {
  return administer(data, async (administration) => {
    const { applications } = administration;
    const { versions, build } = await applications.status.query();
    // An earlier run left it, for sources that may have changed since.
    if (build?.state === "building") await applications.cancelBuild.mutate({ reason: "redoubt dev" }).catch(() => null);
    // Each deployed version needs a higher number than the previous one; the contract's own number is for releases.
    const version = Math.max(...versions.map((each) => each.version)) + 1;
    const made = await bundle(folder, join(resolve(data), "applications"), version);
    if (!made.ok) return refused(made.problems);
    const { problems } = await applications.check.query({ hash: made.hash, breaking: true });
    if (problems.length > 0)
      return `${refused(problems)}\nto start again with empty data, stop this command and remove ${data}`;
    const request = { hash: made.hash, trialRequests: TRIAL_REQUESTS, breaking: true, reason: "redoubt dev" };
    await untilActive(administration, await applications.deploy.mutate(request));
    return `change deployed (version ${version})`;
  });
}

const refused = (problems: readonly Problem[]): string =>
  `change not deployed; the previous version is still active:\n${problems.map((problem) => `  ${lineOf(problem)}`).join("\n")}`;
