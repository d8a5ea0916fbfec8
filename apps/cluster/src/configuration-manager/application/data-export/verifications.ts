/** Runs verifications of the indexes as jobs, and keeps their results in memory. The next manager repeats a running one. */
import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { cancelled, done, failed, type Job, type Status } from "../../cluster/jobs/job.ts";
import type { JobRunner, Jobs } from "../../cluster/jobs/runner.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import { queued, working } from "../../membership/waits.ts";
import type { HistoryCursor } from "../history/stream-types.ts";
import { chosenTypes, EXPORTS_MAX } from "./exports.ts";
import { Verification, type VerificationParts, type VerifiedIndex } from "./verification.ts";

/** A job works for about this long. While the cluster serves requests, it then rests as long. */
const WORK_MS = 500;
/** How long a restarted manager waits for the cluster. */
const RESUME_MS = 120_000;

const askedSchema = z.object({ types: z.array(z.string()).readonly().optional() });
type Asked = z.infer<typeof askedSchema>;

interface Parts extends Omit<VerificationParts, "clock" | "sleep">, BaseParts<"log"> {
  readonly jobs: JobRunner;
  readonly isDeploying: () => boolean;
  readonly hasTraffic: () => boolean;
}

export interface VerificationProgress {
  readonly progress: string;
  /** Null until everything has been compared. */
  readonly indexes: VerifiedIndex[] | null;
  /** The snapshot that they are of. It differs from the first if the manager has restarted. */
  readonly cursor?: HistoryCursor;
}

export class Verifications {
  readonly jobs: Jobs<Asked>;
  readonly #parts: Parts;
  readonly #runs = new WeakMap<Job<Asked>, Verification>();
  readonly #results = new WeakMap<Job<Asked>, VerificationProgress | AdministrationError>();
  readonly #createdAt: number;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#createdAt = parts.jobs.clock.now();
    this.jobs = parts.jobs.define("index-verification", {
      schema: askedSchema,
      step: (job) => this.#verify(job).catch((error: unknown) => this.#failure(job, error)),
      cancel: { needs: "data.export", run: (job) => job.report(cancelled("not everything was compared")) },
    });
  }

  async start(types: readonly string[] | undefined, actor: Actor) {
    const run = await this.#begin({ types });
    if (!run)
      throw new AdministrationError("conflict", "A deployment or a rebuild is running; verify when it has ended.");
    const subject = `${types ? [...new Set(types)].join(", ") : "all types"} at ${run.cursor}`;
    const same = this.jobs.running.find(({ stored }) => stored.subject === subject);
    if (same || this.jobs.running.length >= EXPORTS_MAX) run.release();
    if (same) return { id: same.stored.id, cursor: run.cursor };
    if (this.jobs.running.length >= EXPORTS_MAX)
      throw new AdministrationError("conflict", `${EXPORTS_MAX} verifications are running; try again later.`);
    const job = this.jobs.start({
      subject,
      title: "The verification of indexes",
      startedBy: actor.name,
      data: { types },
    });
    this.#attach(job, run);
    return { id: job.stored.id, cursor: run.cursor };
  }

  /** Waits a moment for the job's end. Rejects if it has failed or was cancelled. */
  async progress(id: string): Promise<VerificationProgress> {
    const job = this.jobs.all.find(({ stored }) => stored.id === id);
    await job?.untilEnded(WORK_MS);
    if (job?.isRunning) return { progress: job.stored.detail, indexes: null };
    if (job?.stored.state === "cancelled") throw new AdministrationError("conflict", "The verification was cancelled.");
    const result = job && this.#results.get(job);
    if (result instanceof AdministrationError) throw result;
    if (result) return result;
    const text = `There is no result of the verification ${id}. The manager keeps the latest until it restarts, so run it again.`;
    throw new AdministrationError("not-found", text);
  }

  /** Undefined during a deployment, when it is not known whose indexes a snapshot has. */
  async #begin(asked: Asked): Promise<Verification | undefined> {
    const { history, applications, isDeploying } = this.#parts;
    const { current } = applications;
    const cursor = await history.end();
    if (isDeploying() || applications.current !== current) return undefined;
    const contract = applications.contractOf(current);
    const types = asked.types ? chosenTypes(contract, asked.types) : Object.values(contract.objects);
    return new Verification({ ...this.#parts, clock: this.#parts.jobs.clock, sleep }, cursor, types);
  }

  #attach(job: Job<Asked>, run: Verification): void {
    this.#runs.set(job, run);
    if (job.signal.aborted) this.#detach(job);
    else job.signal.addEventListener("abort", () => this.#detach(job));
  }

  #detach(job: Job<Asked>): void {
    this.#runs.get(job)?.release();
    this.#runs.delete(job);
  }

  async #verify(job: Job<Asked>): Promise<Status> {
    const { jobs, hasTraffic } = this.#parts;
    const run = this.#runs.get(job) ?? (await this.#begin(job.data));
    if (!run) return queued("a deployment or a rebuild goes first");
    if (!this.#runs.has(job)) this.#attach(job, run);
    for (let restAt = jobs.clock.monotonicMs() + WORK_MS; ;) {
      job.signal.throwIfAborted();
      const step = await run.steps.next();
      if (step.done) {
        this.#results.set(job, { progress: "done", indexes: step.value, cursor: run.cursor });
        return done(describe(step.value));
      }
      job.report(working(step.value));
      if (jobs.clock.monotonicMs() < restAt) continue;
      if (hasTraffic()) await job.sleep(WORK_MS);
      restAt = jobs.clock.monotonicMs() + WORK_MS;
    }
  }

  #failure(job: Job<Asked>, error: unknown): Status {
    const { jobs, log } = this.#parts;
    this.#detach(job);
    const isKnown = error instanceof AdministrationError;
    const isResuming = job.stored.startedAt <= this.#createdAt && jobs.clock.now() < this.#createdAt + RESUME_MS;
    if (isKnown && isResuming && error.code === "unavailable") return working(error.message);
    if (!isKnown && !job.signal.aborted) log.warn({ error: String(error) }, "a verification of indexes failed");
    const shown = isKnown ? error : new AdministrationError("refused", "Internal error; see the manager's log.");
    this.#results.set(job, shown);
    // Every role can see jobs, and the error may name an object.
    return failed(
      shown.code === "unavailable" ? shown.message : "it stopped with an error, which redoubt data verify prints",
    );
  }
}

function describe(indexes: readonly VerifiedIndex[]): string {
  const titlesWith = (isMeant: (difference: string) => boolean): string[] =>
    indexes.filter(({ differences }) => differences.some(isMeant)).map(({ title }) => title);
  const [wrong, unchecked] = [titlesWith((each) => each !== "unchecked"), titlesWith((each) => each === "unchecked")];
  if (wrong.length > 0) return `${wrong.length} of ${indexes.length} differ from the objects: ${wrong.join(", ")}`;
  if (unchecked.length > 0) return `the replicas did not finish checking ${unchecked.join(", ")}`;
  const absent = indexes.flatMap(({ replicas = [] }) => replicas.filter(({ result }) => result === "absent"));
  const except =
    absent.length > 0 ? `; not checked on ${[...new Set(absent.map(({ server }) => server))].join(", ")}` : "";
  return `all ${indexes.length} agree with the objects${except}`;
}
