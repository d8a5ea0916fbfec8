/** Starts history checks, one at a time, and keeps the latest results in memory. The next manager repeats a running one. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ContractJson, rangeIndexesOf } from "@redoubt/application/internal";
import type { RequestId } from "@redoubt/shared";
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import type { ApplicationVersions } from "../versions/application-versions.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { CheckRun, FAILURES_MAX } from "./check-run.ts";
import { rangeOf } from "./filter.ts";
import { createJudge } from "./judge.ts";
import { PastReadsJudge } from "./past-reads.ts";
import type { History, HistoryCursor, ValuePages } from "./stream-types.ts";
import type { CheckedChange, CheckOverview, CheckReport, CheckSummary } from "./types.ts";
import { cancelled, done, failed, type Job, type Status } from "../../cluster/jobs/job.ts";
import type { JobRunner, Jobs } from "../../cluster/jobs/runner.ts";
import { working } from "../../membership/waits.ts";
import { tryOr } from "../../../adapters/try-or.ts";
import { Upgrader } from "../versions/current-values.ts";
import { PastRanges } from "./past-ranges.ts";

/** The version that last checked the whole history. */
const SETTING = "history.checked";
/** How long a restarted manager waits for the cluster. */
const RESUME_MS = 120_000;

const aboutSchema = z.object({
  version: z.object({ hash: z.string(), version: z.int() }),
  since: z.string().nullable(),
  droppedBefore: z.string().nullable(),
});
type About = z.infer<typeof aboutSchema>;

export interface CheckParts extends BaseParts<"database" | "log"> {
  readonly history: History;
  readonly values: ValuePages;
  readonly jobs: JobRunner;
  readonly applications: Pick<ApplicationVersions, "current" | "deployed" | "candidate" | "bundle" | "contractOf">;
  /** Requests that a repair has removed. */
  readonly removed: () => Promise<Pick<ReadonlySet<string>, "has">>;
}

export class HistoryChecks {
  readonly #parts: CheckParts;
  readonly jobs: Jobs<About>;
  readonly #runs = new WeakMap<Job<About>, CheckRun>();
  #offer: { readonly versions: string; readonly offer: CheckOverview["offer"] } | undefined;

  constructor(parts: CheckParts) {
    this.#parts = parts;
    const createdAt = parts.jobs.clock.now();
    this.jobs = parts.jobs.define("check", {
      schema: aboutSchema,
      step: (job) =>
        this.#check(job).catch((error: unknown) => {
          const isResuming = job.stored.startedAt <= createdAt && parts.jobs.clock.now() < createdAt + RESUME_MS;
          if (error instanceof AdministrationError)
            return (isResuming && error.code === "unavailable" ? working : failed)(error.message);
          if (!job.signal.aborted) parts.log.warn({ error: String(error) }, "a history check failed");
          return failed("Internal error; see the manager's log.");
        }),
      poll: () => this.jobs.running.map((job) => job.report(working(describe(this.#summaryOf(job))))),
      cancel: { needs: "history.check", run: ({ stored }) => this.cancel(stored.id) },
    });
    for (const job of this.jobs.running) this.#runs.set(job, new CheckRun());
  }

  async start(given: { hash?: string | undefined; since?: string | undefined }, actor: Actor): Promise<CheckSummary> {
    const { history, applications } = this.#parts;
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
    // It refuses a time before the horizon.
    await rangeOf(history, { since });
    this.jobs.admit();
    const about = {
      version: { hash, version: application.contract.version },
      since: since ?? null,
      droppedBefore: dropped === null ? null : new Date(dropped).toISOString(),
    };
    const job = this.jobs.start({ title: "The history check", startedBy: actor.name, data: about });
    this.#runs.set(job, new CheckRun());
    return this.#summaryOf(job);
  }

  async #check(job: Job<About>): Promise<Status> {
    const { history, applications, database } = this.#parts;
    const [{ version, since }, run] = [job.data, new CheckRun()];
    this.#runs.set(job, run);
    const [range, removed] = [await rangeOf(history, { since: since ?? undefined }), await this.#parts.removed()];
    const application = applications.bundle(version.hash);
    const contractOf = (hash: string) => applications.bundle(hash).contract;
    const judge = new PastReadsJudge(createJudge(application), { contract: application.contract, contractOf, history });
    const upgrader = new Upgrader(application.directory);
    const release = history.hold("A history check", range.from);
    try {
      const served = applications.deployed.map((hash) => tryOr(() => applications.contractOf(hash), undefined));
      const ranges = new PastRanges({ contract: application.contract, served, upgrader });
      if (since !== null || (await history.start()).droppedBefore !== null)
        await ranges.load(this.#parts.values, range.from, job.signal);
      await run.check({ history, range, removed, judge, ranges }, job.signal);
    } finally {
      release();
      upgrader.close();
      await judge.close();
    }
    // Without this note, the check is only offered again.
    if (since === null && !job.signal.aborted)
      await database
        .answering((store) => store.settings.set(SETTING, version.hash, job.stored.startedBy, new Date()))
        .catch(() => undefined);
    return done(describe(run));
  }

  #summaryOf(job: Job<About>): CheckSummary {
    const { id, state, detail, startedBy, startedAt, endedAt = this.#parts.jobs.clock.now() } = job.stored;
    const { counts, progress } = this.#runs.get(job) as CheckRun;
    const times = { startedAt: new Date(startedAt).toISOString(), durationMs: endedAt - startedAt };
    const result = { progress, counts: { ...counts }, problem: state === "failed" ? detail : null };
    return { id, ...job.data, state: state === "done" ? "finished" : state, startedBy, ...times, ...result };
  }

  #find(id: string) {
    const job = this.jobs.all.find(({ stored }) => stored.id === id);
    const run = job && this.#runs.get(job);
    if (run) return { ...run, job, summary: this.#summaryOf(job) };
    const text = `There is no check ${id}. The manager keeps the latest results until it restarts, so run it again.`;
    throw new AdministrationError("not-found", text);
  }

  report(id: string, limit: number, { role }: Actor): CheckReport {
    const { summary, failed, unjudged } = this.#find(id);
    const shown = (changes: readonly CheckedChange[]): CheckedChange[] =>
      changes.slice(0, limit).map((each) => (isAllowed(role, "payload.unmask") ? each : { ...each, detail: null }));
    return { ...summary, failed: shown(failed), unjudged: shown(unjudged) };
  }

  cancel(id: string): CheckSummary {
    this.#find(id).job.report(cancelled("its results are incomplete"));
    return this.#find(id).summary;
  }

  /** All changes that failed a finished check. */
  failedOf(id: string): { position: HistoryCursor; requestId: RequestId; principal: string }[] {
    const { summary, failed } = this.#find(id);
    if (summary.state !== "finished") throw new AdministrationError("conflict", `Check ${id} has not finished.`);
    if (summary.counts.failed > failed.length)
      throw new AdministrationError(
        "refused",
        `More than ${FAILURES_MAX} changes failed check ${id}. Is the test right?`,
      );
    return failed.map(({ position, requestId, principal }) => ({
      position,
      requestId: requestId as RequestId,
      principal,
    }));
  }

  async overview(): Promise<CheckOverview> {
    const offer = this.#changedTests();
    const checked = offer && (await this.#parts.database.answering((store) => store.settings.get(SETTING)));
    const checks = this.jobs.all.flatMap((job) => (this.#runs.has(job) ? this.#summaryOf(job) : [])).reverse();
    return { checks, offer: checked === offer?.hash ? null : offer };
  }

  #changedTests(): CheckOverview["offer"] {
    const { applications } = this.#parts;
    const hashes = applications.deployed.slice(-2);
    if (this.#offer?.versions !== hashes.join()) {
      const [before, now] = hashes.map((hash) => applications.bundle(hash));
      const testsOf = ({ directory }: { directory: string }): Buffer => readFileSync(join(directory, "acceptance.mjs"));
      const isChanged =
        before &&
        now &&
        (!testsOf(before).equals(testsOf(now)) || invariantsOf(before.contract) !== invariantsOf(now.contract));
      this.#offer = {
        versions: hashes.join(),
        offer: isChanged ? { hash: now.hash, version: now.contract.version } : null,
      };
    }
    return this.#offer.offer;
  }
}

/** Those that the contract declares. */
const invariantsOf = ({ objects }: ContractJson): string =>
  JSON.stringify(
    Object.values(objects).flatMap((type) =>
      [type.immutable ?? [], type.transitions ?? [], rangeIndexesOf(type)].flat(),
    ),
  );

const describe = ({ progress, counts }: Pick<CheckSummary, "progress" | "counts">): string =>
  `${counts.checked} changes checked (${Math.floor(100 * progress)} %): ${counts.failed} failed, ${counts.unjudged} not judged`;
