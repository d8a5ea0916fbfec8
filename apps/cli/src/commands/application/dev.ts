/**
 * `redoubt dev`: a development cluster with its own data folder. Every valid change to the source files is deployed at
 * once. An invalid change is reported, and the previous version keeps running.
 */
import { existsSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import type { Command } from "commander";
import { type Administration, administer } from "../../administration.ts";
import { ApplicationLog } from "../../application-log.ts";
import { note } from "../../output.ts";
import { watchSources } from "../../watch-sources.ts";
import { untilActive } from "./app-builds.ts";
import { Bundler, lineOf, type Problem } from "./app-bundle.ts";
import { TRIAL_REQUESTS } from "./app-versions.ts";
import { printFailedTests } from "./dev-failures.ts";
import { wholeNumber } from "../shared-options.ts";
import { up } from "../cluster/up.ts";

const DATA = ".redoubt-dev";
const LOG_POLL_MS = 200;

export function registerDev(program: Command): void {
  program
    .command("dev")
    .argument("[folder]", "folder with the application's contract.ts", ".")
    .description("run an application in a development cluster and redeploy it whenever a file changes")
    .option("--port-base <n>", "first port of a block of 100 (default at the first start: 7400)", wholeNumber(0))
    .option("--data <dir>", `data folder, kept between runs (default: ${DATA} in the application's folder)`)
    .action((folder: string, options: { readonly portBase?: number; readonly data?: string }) => {
      const data = options.data ?? join(relative("", folder), DATA);
      // The record of an earlier run names the application as it was then.
      const isFirst = !existsSync(join(data, "cluster.json"));
      const first = isFirst ? { app: folder } : {};
      const port = options.portBase === undefined ? {} : { portBase: options.portBase };
      return up({ ...first, ...port, data, development: true }, (interrupted) => {
        printApplicationLog(data, interrupted);
        void printFailedTests(data, interrupted);
        void serveChanges(resolve(folder), data, !isFirst, interrupted);
      });
    });
}

/** Deploys changes until interrupted. Those that are saved during a deployment go into the next one together. */
async function serveChanges(folder: string, data: string, isChanged: boolean, interrupted: AbortSignal): Promise<void> {
  const bundler = new Bundler(folder, join(resolve(data), "applications"));
  // The first run of the bundler is slow, so it does not wait for the first edit, which reports any failure.
  let last: Promise<unknown> = isChanged ? Promise.resolve() : bundler.bundle().catch(() => null);
  const deployer = new Deployer(bundler, data);
  let isQueued = false;
  const serve = (): void => {
    if (isQueued) return;
    isQueued = true;
    last = last
      .then(() => {
        isQueued = false;
        return administer(data, (administration) => deployer.deploy(administration));
      })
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

class Deployer {
  readonly #bundler: Bundler;
  readonly #data: string;
  /** It saves asking for the status, which verifies the bundle of every earlier edit. */
  #last: { readonly hash: string; readonly version: number } | undefined;

  constructor(bundler: Bundler, data: string) {
    this.#bundler = bundler;
    this.#data = data;
  }

  /** Returns the message to print. */
  async deploy(administration: Administration): Promise<string> {
    const { applications } = administration;
    const beganAt = performance.now();
    const elapsed = (): string => `${((performance.now() - beganAt) / 1_000).toFixed(1)} s`;
    const last = this.#last;
    // Each deployed version needs a higher number than the previous one; the contract's own number is for releases.
    const version = (last?.version ?? (await highestVersion(administration))) + 1;
    const made = await this.#bundler.bundle(version);
    if (!made.ok) return refused(made.problems);
    const bundling = elapsed();
    this.#last = undefined;
    const { problems, comparedWith } = await applications.check.query({ hash: made.hash, breaking: true });
    // Another command has deployed or rolled back meanwhile.
    if (last && comparedWith !== last.hash) return this.deploy(administration);
    if (problems.length > 0 && problems.every(({ isEdit }) => isEdit)) return refused(problems);
    if (problems.length > 0)
      return `${refused(problems)}\nto start again with empty data, stop this command and remove ${this.#data}`;
    const request = { hash: made.hash, trialRequests: TRIAL_REQUESTS, breaking: true, reason: "redoubt dev" };
    this.#last = await untilActive(administration, await applications.deploy.mutate(request));
    return `change deployed (version ${version}) in ${elapsed()}, of which ${bundling} bundling`;
  }
}

/** Also cancels a build that an earlier run left, for sources that may have changed since. */
async function highestVersion({ applications }: Administration): Promise<number> {
  const { versions, build } = await applications.status.query();
  if (build?.state === "building") await applications.cancelBuild.mutate({ reason: "redoubt dev" }).catch(() => null);
  return Math.max(...versions.map(({ version }) => version));
}

const refused = (problems: readonly Problem[]): string =>
  `change not deployed; the previous version is still active:\n${problems.map((problem) => `  ${lineOf(problem)}`).join("\n")}`;
