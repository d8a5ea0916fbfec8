/** Turns the regulator's accusations into convictions, and replaces the convicted servers one at a time. */
import { randomUUID } from "node:crypto";
import type { ManagerOpening } from "@redoubt/database";
import type { RegulatorFact, ServerName } from "@redoubt/shared";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { HealthFinding } from "../../overview/health/types.ts";
import type { PlacementAnswer } from "../../links/state-link.ts";
import type { RunningAction } from "../../cluster/long-actions/long-actions.ts";
import { blockedBy, queued, type Wait, working } from "../../membership/waits.ts";
import { type ConvictionBook, type ConvictionRecord, isOpen } from "../../storage/conviction-records.ts";
import { Announcer, progressOf, titleOf } from "./announcer.ts";
import { DAY_MS, policyObstacle, safetyObstacle } from "./obstacles.ts";
import type { ConvictionParts } from "./parts.ts";
import { isolate, ISOLATING, type Progress, rejoin } from "./replacement.ts";
import { SuspectProcesses } from "./suspect-processes.ts";
import type { Conviction, ConvictionList } from "./types.ts";

const SETTING = "convictions.automatic";
/** Unproved misbehaviour must be seen with this many execution server processes, as for a malformed request. */
const STRIKES_NEEDED = 3;
const STRIKE_MS = 10 * 60_000;

/** Older closed convictions are forgotten, unless they count towards the daily limit. */
const RECORDS_KEPT = 50;
const EVIDENCE_MAX = 500;
const QUEUED = "it is about to start";

type Misbehaviour = Extract<RegulatorFact, { kind: "misbehaviour" }>;
type Alternative = NonNullable<NonNullable<Misbehaviour["accusation"]>["alternative"]>;

const isoOf = (at: number): string => new Date(at).toISOString();

export class Convictions {
  readonly #parts: ConvictionParts;
  readonly #announcer: Announcer;
  readonly #suspects: SuspectProcesses;
  /** Undefined until the setting is loaded. */
  #isAutomatic: boolean | undefined;
  #isStepping = false;

  constructor(parts: ConvictionParts) {
    this.#parts = parts;
    this.#announcer = new Announcer(parts);
    this.#suspects = new SuspectProcesses(parts);
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    this.#isAutomatic = settings.get(SETTING) !== false;
    for (const record of this.#records) if (record.detail !== QUEUED) this.#announcer.announce(record);
  }

  get #records(): readonly ConvictionRecord[] {
    return this.#parts.memory.value.convictions?.records ?? [];
  }

  get #book(): ConvictionBook {
    this.#parts.memory.value.convictions ??= { records: [], generations: {}, strikes: [] };
    return this.#parts.memory.value.convictions;
  }

  get isIdle(): boolean {
    return this.#suspects.isIdle && !this.#records.some(isOpen);
  }

  list(): ConvictionList {
    const convictions = this.#records.map((record) => ({ ...shown(record), detail: this.#waitOf(record).detail }));
    return { automatic: this.#isAutomatic ?? true, convictions: convictions.reverse() };
  }

  get actions(): RunningAction[] {
    return this.#records.filter(isOpen).map((record) => {
      const { server } = record;
      return { kind: "replacement", name: server, title: `The replacement of ${server}`, wait: this.#waitOf(record) };
    });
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
    const { membership, memory, regulator, now } = this.#parts;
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
      convictedAt: now(),
    });
    memory.write();
    regulator.configure();
  }

  /** True at the last strike. Each strike also costs the execution server its process, which may be the one that lies. */
  #strike(server: ServerName, { server: executionServer, incarnation }: Alternative): boolean {
    const book = this.#book;
    const at = this.#parts.now();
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
    const now = this.#parts.now();
    const isNeeded = (record: ConvictionRecord): boolean =>
      isOpen(record) || (!record.isDrill && now - (record.startedAt ?? 0) < DAY_MS);
    book.records = book.records.filter((record, index, all) => index > all.length - RECORDS_KEPT || isNeeded(record));
    book.records.push({ ...fields, id: randomUUID(), state: "waiting", detail: QUEUED });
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
    await this.step();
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

  /** Advances every open conviction as far as it can go now. */
  async step(): Promise<void> {
    const { state } = this.#parts;
    this.#suspects.step();
    if (this.#isStepping || this.#isAutomatic === undefined) return;
    this.#isStepping = true;
    try {
      for (const record of this.#records.filter(isOpen)) {
        const problem = record.state === "waiting" ? await this.#restartProblem(record) : undefined;
        const groups = record.component === "state-replica" ? await state.placement() : undefined;
        if (!isOpen(record)) continue;
        const isWaiting = record.state === "waiting";
        this.#enter(record, this.#next(record, groups, problem));
        if (isWaiting && record.state === "isolating") this.#enter(record, isolate(this.#parts, record));
      }
    } finally {
      this.#isStepping = false;
    }
  }

  async #restartProblem({ server, component }: ConvictionRecord): Promise<string | undefined> {
    const { membership, restartProblem } = this.#parts;
    const node = membership.find(server)?.node;
    const problem = node === undefined ? undefined : await restartProblem({ name: server, component, node });
    return problem && `a new process might not start: ${problem.slice(0, EVIDENCE_MAX)}`;
  }

  #next(record: ConvictionRecord, groups: PlacementAnswer | undefined, restartProblem: string | undefined): Progress {
    const parts = this.#parts;
    const { server } = record;
    if (!parts.membership.find(server))
      return { state: "dismissed", detail: "the server was removed from the cluster" };
    if (record.state === "rejoining") return rejoin(parts, record, groups);
    if (record.state === "isolating") {
      // Until the process is frozen, the replacement gives way if the cluster needs the server after all.
      const isUntouched = record.isolated === undefined && parts.registry.server(server)?.report?.rebuilt !== record.id;
      const danger = isUntouched ? safetyObstacle(parts, record, this.#records, groups) : undefined;
      if (danger === undefined) return isolate(parts, record);
      parts.membership.orderRebuild(server, undefined);
      delete record.startedAt;
      return { state: "waiting", detail: danger };
    }
    const obstacle =
      policyObstacle(record, this.#records, { isAutomatic: this.#isAutomatic === true, now: parts.now() }) ??
      safetyObstacle(parts, record, this.#records, groups) ??
      restartProblem;
    if (obstacle !== undefined) return { state: "waiting", detail: obstacle };
    record.startedAt = parts.now();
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
    Object.assign(record, progress, { endedAt: this.#parts.now() });
    this.#parts.membership.orderRebuild(record.server, undefined);
    this.#announcer.announce(record);
  }
}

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
