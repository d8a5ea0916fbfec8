/** Runs every long job of the manager (ADR 0050). Jobs are in its memory, so they need no database and outlive its restore. */
import { randomBytes } from "node:crypto";
import { messageOf } from "../../../archive/file-errors.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { isAllowed } from "../../api/permissions.ts";
import { queued, type Wait } from "../../membership/waits.ts";
import type { StoredJob } from "../../storage/stored-jobs.ts";
import type { Clock } from "./clock.ts";
import { failed, Job, type JobParts, type JobType } from "./job.ts";
import type { RunningAction } from "./long-actions.ts";
import { areIndependent, type JobKind, OVERLAPS } from "./overlaps.ts";
import { singleFlight } from "../../../runtime/async/promises.ts";

/** Ended jobs of each kind that stay in the list. @limit Administration */
const JOBS_KEPT = 10;
const POLL_MS = 1_000;

export type NewJob<Data> = Pick<StoredJob<Data>, "subject" | "title" | "startedBy" | "data"> & { startedAt?: number };

export const queuedBehind = ({ stored: { title, id } }: Job): Wait =>
  queued(`${title.replace(/^./, (first) => first.toLowerCase())} goes first (job ${id})`);

export class JobRunner {
  readonly clock: Clock;
  readonly #parts: JobParts;
  readonly #kinds = new Map<JobKind, Jobs<unknown>>();

  constructor(parts: JobParts) {
    this.#parts = parts;
    this.clock = parts.clock;
  }

  /** Loads the stored jobs of a kind. They exclude others at once, and continue when the result is opened. */
  define<Data>(kind: JobKind, type: JobType<Data>): Jobs<Data> {
    const jobs = new Jobs(this.#parts, this, kind, type);
    this.#kinds.set(kind, jobs);
    return jobs;
  }

  close(): void {
    for (const jobs of this.#kinds.values()) jobs.close();
  }

  /** Default: of every kind. */
  of(kinds: Iterable<JobKind> = this.#kinds.keys()): Job[] {
    return [...kinds].flatMap((kind) => this.#kinds.get(kind)?.all ?? []);
  }

  active(...kinds: JobKind[]): Job[] {
    return this.of(kinds).filter((job) => job.isRunning && (job.type.isActive?.(job) ?? true));
  }

  get actions(): RunningAction[] {
    return this.of().flatMap(({ stored: { kind, subject: name, title }, wait, type: { idleMs } }) =>
      wait ? { kind: kind === "index-build" ? "deployment" : (kind as JobKind), name, title, wait, idleMs } : [],
    );
  }

  get(id: string): Job {
    const job = this.of().find(({ stored }) => stored.id === id);
    if (job) return job;
    const text = `There is no job ${id}. The last ${JOBS_KEPT} of each kind are kept.`;
    throw new AdministrationError("not-found", text, "id");
  }

  /** The job may still be winding down when this resolves. */
  async cancel(id: string, actor: Actor, reason: string): Promise<Job> {
    const job = this.get(id);
    const [{ title, state }, { cancel }] = [job.stored, job.type];
    if (!job.isRunning) throw new AdministrationError("conflict", `${title} has already ended (${state}).`, "id");
    if (typeof cancel === "string") throw new AdministrationError("refused", `${title} cannot be cancelled: ${cancel}`);
    if (!isAllowed(actor.role, cancel.needs))
      throw new AdministrationError("refused", `Your role (${actor.role}) may not cancel this kind of job.`);
    await cancel.run(job, actor, reason);
    await job.save({ cancelledBy: actor.name });
    return job;
  }
}

/** The jobs of one kind, for the subject that defines it. */
export class Jobs<Data> {
  /** Oldest first. */
  all: Job<Data>[];
  readonly #parts: JobParts;
  readonly #runner: JobRunner;
  readonly #kind: JobKind;
  readonly #type: JobType<Data>;
  readonly #closing = new AbortController();
  #isOpen = false;

  constructor(parts: JobParts, runner: JobRunner, kind: JobKind, type: JobType<Data>) {
    this.#parts = parts;
    this.#runner = runner;
    this.#kind = kind;
    this.#type = type;
    const own = (parts.memory.value.jobs ?? []).filter((stored) => stored.kind === kind);
    for (const stored of own) {
      const [issue] = (stored.state === "running" && type.schema.safeParse(stored.data).error?.issues) || [];
      const problem = issue && `its stored state is invalid: ${["data", ...issue.path].join(".")}: ${issue.message}`;
      if (problem) Object.assign(stored, failed(problem), { endedAt: parts.clock.now() });
    }
    this.all = own.map((stored) => new Job(parts, type, stored as StoredJob<Data>));
  }

  /** Only these are sure to have valid data. */
  get running(): Job<Data>[] {
    return this.all.filter(({ isRunning }) => isRunning);
  }

  open(): void {
    this.#isOpen = true;
    for (const job of this.all) job.run();
    const [{ log, clock, isShuttingDown }, { signal }] = [this.#parts, this.#closing];
    const poll = singleFlight(
      async () => signal.aborted || isShuttingDown() || this.#type.poll?.(),
      (error) => log.warn({ kind: this.#kind, error: messageOf(error) }, "polling for jobs failed; retrying"),
    );
    if (this.#type.poll) clock.repeat(poll, POLL_MS, signal);
  }

  close(): void {
    this.#closing.abort();
    for (const job of this.all) job.halt();
  }

  /** Throws if a running job excludes a new one. */
  admit(subject?: string): void {
    const other = this.#runner
      .of(OVERLAPS[this.#kind].refusedBy)
      .find(({ isRunning, stored }) => isRunning && !areIndependent(stored, { kind: this.#kind, subject }))?.stored;
    if (other)
      throw new AdministrationError("conflict", `${other.title} is already running. See: redoubt job show ${other.id}`);
  }

  /** The wait for another job that holds up the next step, if there is one. */
  obstacle(subject?: string): Wait | undefined {
    const other = this.#runner
      .active(...OVERLAPS[this.#kind].waitsFor)
      .find(({ stored }) => stored.kind !== this.#kind || stored.subject !== subject);
    return other && queuedBehind(other);
  }

  /** Returns the running job on this subject, or stores a new one. That also adopts work which has no job yet. */
  start(fields: NewJob<Data>): Job<Data> {
    const known = this.running.find(({ stored }) => stored.subject === fields.subject);
    if (known) return known;
    const { memory, clock } = this.#parts;
    const begun = { id: randomBytes(4).toString("hex"), kind: this.#kind, startedAt: clock.now(), ...fields };
    const job = new Job(this.#parts, this.#type, { ...begun, state: "running", detail: "starting" });
    const dropped = this.all.filter(({ wait }) => !wait).slice(0, 1 - JOBS_KEPT);
    this.all = [...this.all.filter((each) => !dropped.includes(each)), job];
    const others = memory.value.jobs?.filter(({ kind }) => kind !== this.#kind) ?? [];
    memory.value.jobs = [...others, ...this.all.map(({ stored }) => stored)];
    memory.write();
    if (this.#closing.signal.aborted) job.halt();
    if (this.#isOpen) job.run();
    return job;
  }
}
