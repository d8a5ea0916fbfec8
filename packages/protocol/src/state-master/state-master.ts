/**
 * The state master's core. It connects consensus, the replicated metadata and the primary's duties.
 *
 *   message ──▶ Paxos ──decided commands──▶ metadata ──decisions──▶ stream to followers, rows to Postgres
 *     │                                        │
 *     └──▶ primary's duties ──proposals──▶ Paxos (only while this master is the primary)
 *
 * Every master applies every command and serves the stream; only the primary proposes and pushes. Heads and outcomes
 * are in the store, old decisions are in Postgres, a lagging peer gets a snapshot instead of old entries,
 * and the journal is truncated behind checkpoints (docs/internals/protocol.md §8, ADR 0011).
 */
import { assert, type RequestId, type RequestOutcome, type ServerName, type Slot } from "@redoubt/shared";
import { nextBeat } from "../beat.ts";
import { type Checkpoint, type Instant, type Sender, send } from "../core.ts";
import { slotsToApply } from "./apply-pace.ts";
import { commandBytes, type MasterCommand } from "./commands.ts";
import { MASTER_TIMES, MasterContext } from "./context.ts";
import { type LoadedCore, packCore, unpackCore } from "./core-checkpoint.ts";
import { intactRecords } from "./damaged-votes.ts";
import { DecisionStream, Followers, PACKED_BYTES_MAX } from "./decision-stream.ts";
import { convertCore } from "./former-checkpoint.ts";
import { applyCommand, describePlacement, digestMetadata } from "./metadata/metadata.ts";
import { packMetadata, unpackMetadata } from "./metadata/metadata-checkpoint.ts";
import { erasureRootsFrom } from "./metadata/metadata-erasure.ts";
import { type Applied, createMetadataState, type PrimaryComponent } from "./metadata/metadata-state.ts";
import { createPaxos, type Paxos, type PaxosEffect } from "./paxos/index.ts";
import { ChecksumAudit } from "./primary/checksum-audit.ts";
import { EpochRequests } from "./primary/epoch-requests.ts";
import { JoinDriver } from "./primary/join-driver.ts";
import { MembershipKeeper } from "./primary/membership-keeper.ts";
import { Primary, type PrimaryParts } from "./primary/primary.ts";
import { RowBacklog } from "./row-backlog.ts";
import { Spaces } from "./spaces.ts";
import { memoryStorage } from "./state-export.ts";
import { statusOf } from "./status.ts";
import { subscribe } from "./subscriptions.ts";
import type {
  ApplyEffect,
  StateMaster,
  StateMasterConfiguration,
  StateMasterDependencies,
  StateMasterEffect,
  StateMasterInput,
  StateMasterStatus,
} from "./types.ts";

/** `masters` lists all masters in the same order on each; `self` is one of them. */
export const createStateMaster = (
  dependencies: StateMasterDependencies,
  configuration: StateMasterConfiguration,
): StateMaster => new StateMasterCore(dependencies, configuration);

class StateMasterCore implements StateMaster {
  readonly #context: MasterContext;
  readonly #paxos: Paxos<MasterCommand>;
  readonly #stream: DecisionStream;
  readonly #followers: Followers;
  readonly #parts: PrimaryParts;
  readonly #audit: ChecksumAudit;
  readonly #primary: Primary;
  readonly #rows: RowBacklog;
  readonly #spaces: Spaces;
  readonly #hasDatabase: boolean;
  readonly #applySlots: number;
  #isStarted = false;
  #isPrimary = false;
  #term = 0;
  #lastMaintenance: Instant = { now: 0, wall: 0 };
  readonly #effects: StateMasterEffect[] = [];

  constructor({ hasher, random, storage }: StateMasterDependencies, configuration: StateMasterConfiguration) {
    const { self, masters, journalIdentity, hasDatabase, window } = configuration;
    this.#spaces = new Spaces(storage ?? memoryStorage());
    this.#context = new MasterContext(createMetadataState(hasher, this.#spaces.current), () => this.#confirm());
    this.#paxos = createPaxos({
      self,
      members: masters,
      random,
      sizeOf: commandBytes,
      snapshot: () => (this.#paxos.hasUntaken ? undefined : this.#spaces.serve(() => this.#pack().parts)),
      absorb: (received, bytes) => this.#spaces.absorb(received, bytes),
      ...(journalIdentity === undefined ? {} : { identity: journalIdentity }),
      ...(window ? { window } : {}),
    });
    this.#stream = new DecisionStream(window?.streamSlotsMax);
    const lookUp = (to: Sender, after: Slot): void => this.#lookUp(to, after);
    this.#followers = new Followers(this.#context, this.#stream, lookUp, () => this.#paxos.isResting);
    const requests = new EpochRequests(this.#context);
    this.#audit = new ChecksumAudit(this.#context);
    this.#parts = {
      requests,
      membership: new MembershipKeeper(this.#context, requests),
      audit: this.#audit,
      joins: new JoinDriver(this.#context, requests, configuration.joinLimits),
      managers: configuration.managers ?? [],
    };
    this.#primary = new Primary(this.#context, this.#parts);
    this.#hasDatabase = hasDatabase ?? false;
    this.#applySlots = window?.applySlots ?? MASTER_TIMES.applySlots;
    this.#rows = new RowBacklog(this.#hasDatabase, window?.keptSlotsMax, window?.lagSlotsMax);
  }

  step(input: StateMasterInput): StateMasterEffect[] {
    this.#context.now = input.now;
    this.#context.wall = input.wall;
    const slotsMax = slotsToApply(input, this.#paxos.hasUntaken, this.#applySlots);
    this.#take(input);
    if (this.#isStarted) {
      if (input.now >= this.#paxos.wakeAt) this.#consensus(this.#paxos.tick(input));
      this.#followDatabase();
      this.#follow(input, slotsMax);
      this.#context.state.outcomes.tidy(MASTER_TIMES.tidiedOutcomes);
    }
    return this.#effects.splice(0);
  }

  #take(input: StateMasterInput): void {
    switch (input.kind) {
      case "restore":
        this.#restore(this.#unpack(input.checkpoint));
        break;
      case "replay":
        this.#replay(input);
        break;
      case "start":
        this.#isStarted = true;
        this.#consensus(this.#paxos.start(input.durable, input));
        break;
      case "message":
        this.#receive(input);
        break;
      case "database":
        this.#rows.confirm(input.appliedThrough);
        break;
      case "slotsFound":
        this.#followers.found(input.to, input.after, input.found, this.primary);
        break;
      case "masters":
        this.#paxos.meet(input.masters);
        break;
      case "lostContact":
        this.#paxos.lostContact(input.server, input);
        break;
      case "handOver":
        this.#consensus(this.#paxos.handOver(input));
        break;
      case "tick":
        break;
    }
  }

  get wakeAt(): number {
    if (!this.#isPrimary) return this.#paxos.hasUntaken ? this.#context.now : this.#paxos.wakeAt;
    return Math.min(this.#paxos.wakeAt, this.#primary.flushAt, this.#nextMaintenanceAt());
  }

  get primaryBecause(): string {
    return this.#paxos.leadingBecause;
  }

  get isPrimary(): boolean {
    return this.#isPrimary;
  }

  get primary(): ServerName {
    return this.#paxos.leader ?? "";
  }

  get decidedThrough(): Slot {
    return this.#context.applied;
  }

  get stream(): Pick<DecisionStream, "chunk"> {
    return this.#stream;
  }

  get horizon() {
    return this.#context.state.retention?.horizon;
  }

  erasureRoots(first: number) {
    return erasureRootsFrom(this.#context.state, first);
  }

  status(): StateMasterStatus {
    return statusOf(this.#paxos, this.#context.state, this.#rows);
  }

  placement() {
    return describePlacement(this.#context.state);
  }

  objectHead(object: string) {
    return this.#context.state.heads.get(object);
  }

  get headPrefix() {
    return this.#context.state.heads.prefix;
  }

  uncheckedC1(object: string, number: number) {
    return this.#context.state.heads.uncheckedC1(object, number);
  }

  outcome(requestId: RequestId): RequestOutcome {
    return this.#context.state.outcomes.get(requestId) ?? { kind: "unknown" };
  }

  primaryLease(component: PrimaryComponent) {
    return this.#context.state.leases.get(component);
  }

  metadataDigest() {
    return digestMetadata(this.#context.state);
  }

  // ---- checkpoints and snapshots ----

  /** None while a snapshot arrives, so that a replay always sees all of its parts, or while slots are unapplied. */
  checkpoint(): Checkpoint | undefined {
    return this.#isStarted && !this.#paxos.snapshotProgress && !this.#paxos.hasUntaken ? this.#pack() : undefined;
  }

  #pack() {
    const paxos = this.#paxos.checkpoint();
    const { masters, mastersSlot } = paxos;
    const { applied, state } = this.#context;
    const { checksum } = state.heads.pack();
    const outline = { through: applied, masters, mastersSlot, checksum, ...this.#spaces.pack() };
    const stream = this.#stream.pack(this.#hasDatabase ? PACKED_BYTES_MAX : undefined);
    const parts = packCore({ outline, applied, stream, rows: this.#rows.pack(), paxos, metadata: packMetadata(state) });
    return { through: paxos.records, parts };
  }

  #unpack(parts: readonly Uint8Array[]): LoadedCore {
    return convertCore(this.#context.state.hasher, parts, this.#spaces.current) ?? unpackCore(parts);
  }

  #restore(core: LoadedCore): void {
    this.#spaces.load(core.outline);
    const { paxos, rows } = this.#load(core);
    assert(paxos, "a checkpoint holds the state of the consensus");
    this.#paxos.restore(paxos);
    this.#effects.push(...this.#rows.load(rows));
  }

  #load(core: LoadedCore): LoadedCore {
    this.#context.state = unpackMetadata(this.#context.state.hasher, core.metadata, this.#spaces.current);
    this.#context.applied = core.applied;
    this.#stream.load(core.stream);
    this.#audit.restored(core.applied);
    return core;
  }

  #replay({ first, records }: Extract<StateMasterInput, { kind: "replay" }>): void {
    this.#paxos.replay(intactRecords(records, first), first);
    this.#applyDecided();
  }

  // ---- consensus ----

  #consensus(effects: readonly PaxosEffect<MasterCommand>[]): void {
    for (const effect of effects) {
      if (effect.kind === "send") {
        this.#effects.push(send("state-master", effect.to, { kind: "paxos", body: effect.message }));
      } else if (effect.kind === "cut") this.#effects.push({ kind: "cutJournal", before: effect.before });
      else {
        this.#effects.push(effect);
        const { record } = effect;
        if (record.kind === "identity") this.#effects.push({ kind: "identified", identity: record.identity });
      }
    }
  }

  #confirm(): number {
    const { number, effects } = this.#paxos.confirm(this.#context.instant);
    this.#consensus(effects);
    return number;
  }

  #receive({ from, message, now, wall }: Extract<StateMasterInput, { kind: "message" }>): void {
    if (message.kind === "paxos") {
      if (from.component === "state-master") {
        this.#consensus(this.#paxos.receive(from.server, message.body, { now, wall }));
      }
    } else if (message.kind === "follow") {
      subscribe(this.#followers, this.#parts, from, message, this);
    } else if (message.kind === "askErasureRoots") {
      const { first } = message;
      this.#context.send("state-replica", from.server, {
        kind: "erasureRoots",
        first,
        roots: this.erasureRoots(first),
      });
    } else if (message.kind === "changeMasters") {
      if (from.component !== "configuration-manager") return;
      this.#consensus(this.#paxos.changeMasters(message.masters, { now, wall }));
      if (this.#isPrimary) this.#primary.receive(from, message);
    } else if (this.#isPrimary) {
      this.#primary.receive(from, message);
    }
  }

  /** Followers ask every master but rely on the primary, so it turns to its peers if its own database cannot answer. */
  #lookUp(to: Sender, after: Slot): void {
    if (!this.#hasDatabase) return;
    const source = this.#isPrimary && this.#rows.lacks(after) ? "peers" : "own";
    this.#effects.push({ kind: "lookupSlots", to, after, limit: MASTER_TIMES.lookupSlots, source });
  }

  /** Votes do not depend on the database. Truncation and backpressure do (docs/internals/protocol.md §8). */
  #followDatabase(): void {
    if (!this.#hasDatabase) return;
    this.#rows.leaveToCopy(this.#paxos.appliedByMajority);
    const { confirmed, last, isCopying } = this.#rows;
    const through = confirmed === undefined || confirmed < last ? (confirmed ?? 0) : this.#context.applied;
    this.#paxos.databaseApplied(through, isCopying);
    this.#context.isHeldBack = this.#rows.needsBackpressure(this.#paxos);
  }

  /** Applies decisions and acts on them until no more follow (a single master decides immediately). */
  #follow(instant: Instant, slotsMax: number): void {
    do {
      const before = this.#stream.through;
      const commands = this.#applyDecided(this.#paxos.isLeader ? undefined : slotsMax);
      this.#changeRole();
      if (this.#isPrimary) this.#lead(commands, before);
      this.#effects.push(...this.#context.takeSends());
      const proposals = this.#context.takeCommands();
      if (proposals.length > 0) this.#consensus(this.#paxos.propose(proposals, instant));
    } while (this.#paxos.decidedThrough > this.#context.applied && this.#paxos.isLeader);
  }

  #applyDecided(slotsMax?: number): MasterCommand[] {
    const installed = this.#paxos.takeInstalled();
    if (installed) {
      this.#spaces.install(installed);
      const { rows, applied } = this.#load(this.#unpack(installed.parts));
      assert(applied === installed.through, "a snapshot is of the slot that it was offered for");
      this.#effects.push(...this.#rows.install(rows));
    }
    const commands: MasterCommand[] = [];
    const { state } = this.#context;
    for (const { slot, at, commands: batch } of this.#paxos.takeDecided(slotsMax)) {
      const applied: Applied = { decisions: [], versions: [], dead: [] };
      for (const command of batch) {
        applyCommand(state, command, slot, applied);
        commands.push(command);
      }
      this.#context.applied = slot;
      this.#audit.applied(slot, applied.versions);
      this.#stream.add(slot, at, applied.decisions);
      if (applied.decisions.length > 0) this.#record(slot, at, applied);
    }
    return commands;
  }

  #record(slot: Slot, at: number, { decisions, versions, dead }: Applied): void {
    const previous = this.#rows.last;
    const row: ApplyEffect = { kind: "apply", slot, previous, at, decisions, rows: { versions, dead } };
    this.#rows.add(row);
    this.#effects.push(row);
  }

  #changeRole(): void {
    const { isLeader, term } = this.#paxos;
    if (isLeader === this.#isPrimary && (!isLeader || term === this.#term)) return;
    this.#isPrimary = isLeader;
    this.#term = term;
    this.#primary.reset();
    if (!isLeader) return;
    this.#lastMaintenance = this.#context.instant;
    this.#followers.takeOver(this.primary);
    this.#primary.applied([]);
  }

  #lead(commands: readonly MasterCommand[], before: Slot): void {
    if (this.#stream.through > before) {
      this.#followers.push(this.primary, before);
      this.#primary.applied(commands);
    }
    if (this.#context.now >= this.#nextMaintenanceAt()) {
      this.#lastMaintenance = this.#context.instant;
      this.#followers.run(this.primary);
      this.#primary.run();
    }
    this.#primary.confirmed(this.#paxos.confirmed);
    this.#primary.flush();
  }

  #nextMaintenanceAt(): number {
    const last = this.#lastMaintenance;
    const isResting = this.#paxos.isResting && !this.#primary.isWaiting && !this.#followers.isAnyBehind;
    return isResting ? nextBeat(last, MASTER_TIMES.restingHeartbeatMs) : last.now + this.#primary.maintenanceMs;
  }
}
