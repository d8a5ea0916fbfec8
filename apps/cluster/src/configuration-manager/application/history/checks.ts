/** Starts history checks, one at a time, and keeps the latest results in memory. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { RequestId } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { ApplicationVersions } from "../versions/application-versions.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { CheckRun, FAILURES_MAX } from "./check-run.ts";
import { rangeOf } from "./filter.ts";
import { createJudge } from "./judge.ts";
import { PastReadsJudge } from "./past-reads.ts";
import type { History, HistoryCursor } from "./stream-types.ts";
import type { CheckedChange, CheckOverview, CheckReport, CheckSummary } from "./types.ts";

/** The version that last checked the whole history. */
const SETTING = "history.checked";
const RUNS_KEPT = 10;

export interface CheckParts extends BaseParts<"database" | "log"> {
  readonly history: History;
  readonly applications: Pick<ApplicationVersions, "current" | "deployed" | "candidate" | "bundle">;
  /** Requests that a repair has removed. */
  readonly removed: () => Promise<Pick<ReadonlySet<string>, "has">>;
}

export class HistoryChecks {
  readonly #parts: CheckParts;
  /** Newest first. */
  #runs: CheckRun[] = [];
  #offer: { readonly versions: string; readonly offer: CheckOverview["offer"] } | undefined;

  constructor(parts: CheckParts) {
    this.#parts = parts;
  }

  async start(given: { hash?: string | undefined; since?: string | undefined }, actor: Actor): Promise<CheckSummary> {
    const { history, applications, database, log } = this.#parts;
    const { hash = applications.current, since } = given;
    const isLoaded = applications.deployed.includes(hash) || hash === applications.candidate;
    // Acceptance tests run as trusted code.
    if (!isLoaded && !isAllowed(actor.role, "application.deploy"))
      throw new AdministrationError("refused", "Only an administrator may check with a version that is not deployed.");
    const application = applications.bundle(hash);
    const { name } = applications.bundle(applications.current).contract;
    if (application.contract.name !== name)
      throw new AdministrationError(
        "refused",
        `This bundle is ${application.contract.name}, but the cluster runs ${name}.`,
      );
    const dropped = since === undefined ? (await history.start()).droppedBefore : null;
    const [range, removed] = [await rangeOf(history, { since }), await this.#parts.removed()];
    const running = this.#runs.find(({ summary }) => summary.state === "running")?.summary;
    if (running)
      throw new AdministrationError("conflict", `Check ${running.id} is still running. Wait for it, or cancel it.`);
    const about = {
      id: randomBytes(4).toString("hex"),
      version: { hash, version: application.contract.version },
      since: since ?? null,
      droppedBefore: dropped === null ? null : new Date(dropped).toISOString(),
      startedBy: actor.name,
    };
    const onError = (error: unknown): void => log.warn({ error: String(error) }, "a history check failed");
    const contractOf = (version: string) => applications.bundle(version).contract;
    const judge = new PastReadsJudge(createJudge(application), { contract: application.contract, contractOf, history });
    const run = new CheckRun(about, { history, range, removed, onError, judge });
    this.#runs = [run, ...this.#runs].slice(0, RUNS_KEPT);
    const remember = async (): Promise<void> => {
      if (run.summary.state === "finished" && since === undefined)
        await database.answering((store) => store.settings.set(SETTING, hash, actor.name, new Date()));
    };
    run.ended.then(remember).catch(onError);
    return run.summary;
  }

  #find(id: string): CheckRun {
    const run = this.#runs.find(({ summary }) => summary.id === id);
    if (run) return run;
    const text = `There is no check ${id}. The manager keeps the last ${RUNS_KEPT} until it restarts, so run it again.`;
    throw new AdministrationError("not-found", text);
  }

  report(id: string, limit: number, { role }: Actor): CheckReport {
    const { summary, failed, unjudged } = this.#find(id);
    const shown = (changes: readonly CheckedChange[]): CheckedChange[] =>
      changes.slice(0, limit).map((each) => (isAllowed(role, "payload.unmask") ? each : { ...each, detail: null }));
    return { ...summary, failed: shown(failed), unjudged: shown(unjudged) };
  }

  cancel(id: string): CheckSummary {
    const run = this.#find(id);
    run.cancel();
    return run.summary;
  }

  /** All changes that failed a finished check. */
  failedOf(id: string): { position: HistoryCursor; requestId: RequestId }[] {
    const { summary, failed } = this.#find(id);
    if (summary.state !== "finished") throw new AdministrationError("conflict", `Check ${id} has not finished.`);
    if (summary.counts.failed > failed.length)
      throw new AdministrationError(
        "refused",
        `More than ${FAILURES_MAX} changes failed check ${id}. Is the test right?`,
      );
    return failed.map(({ position, requestId }) => ({ position, requestId: requestId as RequestId }));
  }

  async overview(): Promise<CheckOverview> {
    const offer = this.#changedTests();
    const checked = offer && (await this.#parts.database.answering((store) => store.settings.get(SETTING)));
    return { checks: this.#runs.map(({ summary }) => summary), offer: checked === offer?.hash ? null : offer };
  }

  #changedTests(): CheckOverview["offer"] {
    const { applications } = this.#parts;
    const hashes = applications.deployed.slice(-2);
    if (this.#offer?.versions !== hashes.join()) {
      const [before, now] = hashes.map((hash) => applications.bundle(hash));
      const testsOf = ({ directory }: { directory: string }): Buffer => readFileSync(join(directory, "acceptance.mjs"));
      const isChanged = before && now && !testsOf(before).equals(testsOf(now));
      this.#offer = {
        versions: hashes.join(),
        offer: isChanged ? { hash: now.hash, version: now.contract.version } : null,
      };
    }
    return this.#offer.offer;
  }

  close(): void {
    for (const run of this.#runs) run.cancel();
  }
}
