/**
 * Turns the regulator's accusations into convictions, and replaces the convicted servers (docs/security/isolation.md).
 *
 *   accusation ──▶ conviction ──▶ waiting ──▶ isolating ──▶ rejoining ──▶ replaced
 */
import { randomUUID } from "node:crypto";
import type { ManagerOpening } from "@redoubt/database";
import type { RegulatorFact, ServerName } from "@redoubt/shared";
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { HealthFinding } from "../../overview/health/types.ts";
import type { PlacementAnswer } from "../../links/state-link.ts";
import { blockedBy, queued, type Wait, working } from "../../membership/waits.ts";
import { type ConvictionBook, type ConvictionRecord, isOpen } from "../../storage/conviction-records.ts";
import { Announcer, progressOf, titleOf } from "./announcer.ts";
import { DAY_MS, policyObstacle, safetyObstacle } from "./obstacles.ts";
import type { ConvictionParts } from "./parts.ts";
import { isolate, ISOLATING, type Progress, rejoin } from "./replacement.ts";
import { SuspectProcesses } from "./suspect-processes.ts";
import type { Conviction, ConvictionList } from "./types.ts";
import { cancelled, done, LOST, type Status } from "../../cluster/jobs/job.ts";
import type { Jobs } from "../../cluster/jobs/runner.ts";
import { RestartGuard } from "../../cluster/rejuvenation/restart-guard.ts";

const SETTING = "convictions.automatic";
/** Unproved misbehaviour must be seen with this many execution server processes, as for a malformed request. */
const STRIKES_NEEDED = 3;
const STRIKE_MS = 10 * 60_000;

/** Older closed convictions are forgotten, unless they count towards the daily limit. */
const RECORDS_KEPT = 50;
const EVIDENCE_MAX = 500;
const STEP_MS = 500;
const QUEUED = "it is about to start";

type Misbehaviour = Extract<RegulatorFact, { kind: "misbehaviour" }>;
type Alternative = NonNullable<NonNullable<Misbehaviour["accusation"]>["alternative"]>;

const isoOf = (at: number): string => new Date(at).toISOString();

export class Convictions {
  readonly #parts: ConvictionParts;
  readonly #announcer: Announcer;
  readonly #suspects: SuspectProcesses;
  readonly #guard: RestartGuard;
  /** A job has the ID of its conviction. */
  readonly #jobs: Jobs<string>;
  #isAutomatic = true;

  constructor(parts: ConvictionParts) {
    this.#parts = parts;
    this.#announcer = new Announcer(parts);
    this.#suspects = new SuspectProcesses(parts);
    this.#guard = new RestartGuard(parts.restartProblem, parts.jobs.clock);
    this.#jobs = parts.jobs.define("replacement", {
      schema: z.string(),
      stepMs: STEP_MS,
      step: ({ data }) => this.#step(this.#records.find(({ id }) => id === data)),
      isActive: ({ data }) => this.#records.some(({ id, state }) => id === data && state !== "waiting"),
      poll: () => this.#suspects.step(),
      cancel: "the server is convicted. To trust it again, run redoubt server conviction dismiss.",
    });
    for (const record of this.#records.filter(isOpen)) this.#jobOf(record);
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#isAutomatic = settings.get(SETTING) !== false;
    for (const record of this.#records) if (record.detail !== QUEUED) this.#announcer.announce(record);
    this.#jobs.open();
  }

  get #records(): readonly ConvictionRecord[] {
    return this.#parts.memory.value.convictions?.records ?? [];
  }

  get #book(): ConvictionBook {
    this.#parts.memory.value.convictions ??= { records: [], generations: {}, strikes: [] };
    return this.#parts.memory.value.convictions;
  }

  list(): ConvictionList {
    const convictions = this.#records.map((record) => ({ ...shown(record), detail: this.#waitOf(record).detail }));
    return { automatic: this.#isAutomatic, convictions: convictions.reverse() };
  }

  #jobOf({ id, server, requestedBy: startedBy = "automatic replacement" }: ConvictionRecord) {
    return this.#jobs.start({ subject: server, title: `The replacement of ${server}`, startedBy, data: id });
  }

  /** The conviction's own incident reports why a replacement has not started. */
  #waitOf({ server, state, detail }: ConvictionRecord): Wait {
    if (state !== "isolating" && state !== "rejoining") return queued(detail);
    return blockedBy(this.#parts, [server]) ?? working(detail);
  }

  get findings(): HealthFinding[] {
    const open = this.#records.filter(isOpen);
    return open.map((record) => {
      const detail = progressOf({ ...record, detail: this.#waitOf(record).detail });
      return { level: "degraded", title: titleOf(record), detail };
    });
  }

  /** Stores an accusation before its event is acknowledged. Repeated and outdated ones have no effect. */
  take({ server, component, act, detail, accusation }: Misbehaviour): void {
    const { membership, memory, regulator, jobs } = this.#parts;
    const placed = membership.find(server);
    if (!accusation || component === "execution-server" || placed?.component !== component) return;
    const { generation, alternative } = accusation;
    if (generation < (this.#book.generations[server] ?? 0)) return;
    const known = this.#openOf(server);
    if (known && (known.isProved || alternative)) return;
    if (alternative && !this.#strike(server, alternative)) {
      memory.write();
      return;
    }
    if (known) this.#close(known, { state: "dismissed", detail: "superseded by a proof" });
    const seenWith = alternative ? `; seen with ${STRIKES_NEEDED} execution server processes` : "";
    this.#add({
      server,
      component,
      act,
      evidence: `${detail.slice(0, EVIDENCE_MAX)}${seenWith}`,
      isProved: !alternative,
      isDrill: placed.entry?.startsWith("drills/compromised") ?? false,
      convictedAt: jobs.clock.now(),
    });
    memory.write();
    regulator.configure();
  }

  /** True at the last strike. Each strike also costs the execution server its process, which may be the one that lies. */
  #strike(server: ServerName, { server: executionServer, incarnation }: Alternative): boolean {
    const book = this.#book;
    const at = this.#parts.jobs.clock.now();
    book.strikes = book.strikes.filter((strike) => at - strike.at < STRIKE_MS);
    const earlier = book.strikes.filter((strike) => strike.server === server);
    if (earlier.some((each) => each.executionServer === executionServer && each.incarnation === incarnation))
      return false;
    book.strikes.push({ server, executionServer, incarnation, at });
    this.#suspects.add(executionServer, incarnation);
    return earlier.length + 1 >= STRIKES_NEEDED;
  }

  #add(fields: Omit<ConvictionRecord, "id" | "state" | "detail">): void {
    const book = this.#book;
    const now = this.#parts.jobs.clock.now();
    const isNeeded = (record: ConvictionRecord): boolean =>
      isOpen(record) || (!record.isDrill && now - (record.startedAt ?? 0) < DAY_MS);
    book.records = book.records.filter((record, index, all) => index > all.length - RECORDS_KEPT || isNeeded(record));
    const added: ConvictionRecord = { ...fields, id: randomUUID(), state: "waiting", detail: QUEUED };
    book.records.push(added);
    this.#jobOf(added);
  }

  async setAutomatic(automatic: boolean, { name }: Actor): Promise<void> {
    await this.#parts.database.answering((store) => store.settings.set(SETTING, automatic, name, new Date()));
    this.#isAutomatic = automatic;
  }

  /** Overrides the switch and the daily limit, but not the quorum. A replacement that is stuck starts again. */
  async replace(server: ServerName, { name }: Actor): Promise<ConvictionList> {
    const record = this.#changeable(server);
    if (record.state === "waiting") Object.assign(record, { requestedBy: name, detail: QUEUED });
    else {
      this.#close(record, { state: "dismissed", detail: `started again by ${name}` });
      const { component, act, evidence, isProved, isDrill, convictedAt } = record;
      this.#add({ server, component, act, evidence, isProved, isDrill, convictedAt, requestedBy: name });
    }
    this.#parts.memory.write();
    await this.#jobs.running.find(({ stored }) => stored.subject === server)?.step();
    return this.list();
  }

  /** The server is trusted again, until it is caught again. */
  async dismiss(server: ServerName, { name }: Actor): Promise<void> {
    this.#enter(this.#changeable(server), { state: "dismissed", detail: `dismissed by ${name}` });
  }

  #openOf(server: ServerName): ConvictionRecord | undefined {
    return this.#records.find((record) => record.server === server && isOpen(record));
  }

  #changeable(server: ServerName): ConvictionRecord {
    const record = this.#openOf(server);
    if (!record) throw new AdministrationError("not-found", `${server} has no open conviction.`, "server");
    if (this.#parts.registry.server(server)?.state === "discarded")
      throw new AdministrationError("conflict", `${server} is being archived; try again in a minute.`, "server");
    return record;
  }

  async #step(record: ConvictionRecord | undefined): Promise<Status> {
    if (!record) return LOST;
    const isWaiting = record.state === "waiting";
    const problem = isWaiting ? await this.#restartProblem(record) : undefined;
    const groups = record.component === "state-replica" ? await this.#parts.state.placement() : undefined;
    if (isOpen(record)) this.#enter(record, this.#next(record, groups, problem));
    if (isWaiting && record.state === "isolating") this.#enter(record, isolate(this.#parts, record));
    return isOpen(record) ? this.#waitOf(record) : endingOf(record);
  }

  async #restartProblem({ server, component }: ConvictionRecord): Promise<string | undefined> {
    const node = this.#parts.membership.find(server)?.node;
    const problem = node === undefined ? undefined : await this.#guard.check({ name: server, component, node });
    return problem && `a new process might not start: ${problem.slice(0, EVIDENCE_MAX)}`;
  }

  #next(record: ConvictionRecord, groups: PlacementAnswer | undefined, restartProblem: string | undefined): Progress {
    const parts = this.#parts;
    const { server } = record;
    if (!parts.membership.find(server))
      return { state: "dismissed", detail: "the server was removed from the cluster" };
    if (record.state === "rejoining") return rejoin(parts, record, groups);
    const unsafe = this.#jobs.obstacle(server)?.detail ?? safetyObstacle(parts, record);
    if (record.state === "isolating") {
      // Until the process is frozen, the replacement gives way if the cluster needs the server after all.
      const isUntouched = record.isolated === undefined && parts.registry.server(server)?.report?.rebuilt !== record.id;
      const danger = isUntouched ? unsafe : undefined;
      if (danger === undefined) return isolate(parts, record);
      parts.membership.orderRebuild(server, undefined);
      delete record.startedAt;
      return { state: "waiting", detail: danger };
    }
    const obstacle =
      policyObstacle(record, this.#records, { isAutomatic: this.#isAutomatic, now: parts.jobs.clock.now() }) ??
      unsafe ??
      restartProblem;
    if (obstacle !== undefined) return { state: "waiting", detail: obstacle };
    record.startedAt = parts.jobs.clock.now();
    record.journal = groups?.map(({ journals }) => journals?.[server]).find((identity) => identity !== undefined);
    return ISOLATING;
  }

  #enter(record: ConvictionRecord, progress: Progress): void {
    const { memory, regulator } = this.#parts;
    if (record.state === progress.state && record.detail === progress.detail) return;
    if (progress.state === "replaced" || progress.state === "dismissed") {
      const book = this.#book;
      book.generations[record.server] = (book.generations[record.server] ?? 0) + 1;
      book.strikes = book.strikes.filter(({ server }) => server !== record.server);
      this.#close(record, progress);
    } else this.#announcer.announce(Object.assign(record, progress));
    memory.write();
    regulator.configure();
  }

  #close(record: ConvictionRecord, progress: Progress): void {
    Object.assign(record, progress, { endedAt: this.#parts.jobs.clock.now() });
    this.#parts.membership.orderRebuild(record.server, undefined);
    this.#announcer.announce(record);
    this.#jobs.running.find(({ data }) => data === record.id)?.report(endingOf(record));
  }
}

const endingOf = ({ state, detail }: ConvictionRecord): Status => (state === "replaced" ? done : cancelled)(detail);

const shown = (record: ConvictionRecord): Conviction => ({
  convictionId: record.id,
  server: record.server,
  component: record.component,
  act: record.act,
  evidence: record.evidence,
  proved: record.isProved,
  convictedAt: isoOf(record.convictedAt),
  state: record.state,
  detail: record.detail,
  archiveId: record.isolated?.archiveId ?? null,
  endedAt: record.endedAt === undefined ? null : isoOf(record.endedAt),
});
