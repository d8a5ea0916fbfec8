/**
 * Runs one core in a process: input → step → journal → send. It implements the host's side of the contract in
 * `core.ts`. Effects that follow an append are performed in order, and only after that append is durable. Ticks are
 * delivered when the core requested them. At startup the core gets the whole journal, or its last checkpoint and the
 * later records in batches. Records are read and repaired when the core asks.
 *
 * The driver is generic. It passes component-specific effects to `perform`.
 */
import {
  type CheckpointedCore,
  type CheckpointedEffect,
  type Core,
  DAMAGED,
  type SendEffect,
  StoreDamagedError,
} from "@redoubt/protocol";
import type { Draft } from "@redoubt/shared";
import type { Journal, ReplayedBatch } from "../adapters/journal/index.ts";
import { type CheckpointOptions, type OnReplayed, Checkpoints } from "./checkpoints/checkpoints.ts";
import type { RecordCodec } from "./record-codec.ts";

type AppendEffect = { readonly kind: "append"; readonly record: unknown; readonly durability: "synced" | "written" };
type JournalEffect = CheckpointedEffect<unknown>;
/** The effects that the component performs itself. */
export type OwnEffect<Effect> = Exclude<Effect, { readonly kind: "append" | "send" | JournalEffect["kind"] }>;
export type AnyEffect = AppendEffect | SendEffect | { readonly kind: string };
export type AnyInput = { readonly kind: string; readonly now: number; readonly wall: number };

export interface ReplayBase {
  /** Without a checkpoint, the replay begins at this record. */
  readonly from: number;
  /** Checkpoints up to this record are ignored. */
  readonly through: number;
  /** The size of the snapshot, which the inputs carry if there is no checkpoint. */
  readonly bytes: number;
  /** The inputs that precede the checkpoint or the replay. */
  inputs(hasCheckpoint: boolean): AsyncIterable<{ readonly kind: string; readonly bytes?: Uint8Array | undefined }>;
}

export interface DriverParts<Input extends AnyInput, Effect extends AnyEffect> {
  readonly core: Core<Input, Effect>;
  /** Undefined for components without durable state. */
  readonly journal: Journal | undefined;
  readonly codec: RecordCodec;
  readonly send: (effect: SendEffect) => void;
  readonly perform: (effect: OwnEffect<Effect>) => void;
  /** True for work that is visible outside only through later effects. It runs while the disk is writing. */
  readonly isInternal?: (effect: Effect) => boolean;
  /** Backpressure: called with true when the disk falls behind, to pause the links until it catches up. */
  readonly onPressure?: (isHigh: boolean) => void;
  /** Called after every input that the core has processed. */
  readonly onStepped?: () => void;
  /** Called before and during the replay with the bytes that are left, and with 0 at its end. */
  readonly onReplayed?: OnReplayed;
  /** For a core that makes checkpoints. */
  readonly checkpoints?: CheckpointOptions;
  /** For a core whose journal continues from a snapshot. */
  readonly base?: ReplayBase | undefined;
  /** The core has already applied the journal's records. */
  readonly isCurrent?: boolean;
}

/** The high and low watermarks of unwritten bytes, at which the links are paused and resumed. */
const PENDING_HIGH_BYTES = 64 * 1024 * 1024;
const PENDING_LOW_BYTES = 16 * 1024 * 1024;

const LATE_MS = 20;
const EARLY_MS = 100;
/** Node fires longer timers immediately. A capped timer fires early, finds nothing due and is rearmed. */
const TIMER_MS_MAX = 2 ** 31 - 1;

interface Waiting<Effect> {
  readonly effect: Effect;
  /** How many appends of each durability level must complete before this effect is performed. */
  readonly synced: number;
  readonly written: number;
}

type Loaded = Readonly<{ durable: unknown[]; replayed: number; damaged: number; replayMs: number }>;
type ReadEffect = Extract<JournalEffect, { kind: "readRecord" }>;
type RepairEffect = Extract<JournalEffect, { kind: "repairRecord" }>;

/** Recognises a checkpointing core by its methods. */
function isCheckpointed(core: object): core is Pick<CheckpointedCore<never, never>, "checkpoint"> {
  return typeof (core as Partial<CheckpointedCore<never, never>>).checkpoint === "function";
}

type WithoutClock<Input> = Input extends AnyInput ? Omit<Input, "now" | "wall"> : never;

export class Driver<Input extends AnyInput, Effect extends AnyEffect> {
  readonly #parts: DriverParts<Input, Effect>;
  #outbox: Waiting<Effect>[] = [];
  #outboxHead = 0;
  #syncedAppended = 0;
  #syncedDurable = 0;
  #writtenAppended = 0;
  #writtenDurable = 0;
  #timer: NodeJS.Timeout | undefined;
  #timerAt = Number.POSITIVE_INFINITY;
  #stepping = false;
  readonly #later: Input[] = [];
  #stopped = false;
  #isPaused = false;
  #isAwaitingStore = false;
  readonly #checkpoints: Checkpoints | undefined;
  #isStarted = false;
  #loading: Promise<Loaded> | undefined;
  steps = 0;

  constructor(parts: DriverParts<Input, Effect>) {
    this.#parts = parts;
    const { core, journal, checkpoints } = parts;
    if (journal && checkpoints && isCheckpointed(core)) {
      this.#checkpoints = new Checkpoints(core, journal, checkpoints);
    }
  }

  /** Replays the journal, from the last checkpoint on for a core that makes them. Later calls get the same result. */
  load(): Promise<Loaded> {
    const { core, isCurrent } = this.#parts;
    const load = async (): Promise<Loaded> => {
      const startedAt = performance.now();
      const loaded = isCurrent
        ? { durable: [], replayed: 0, damaged: 0 }
        : await (isCheckpointed(core) ? this.#replayInBatches() : this.#readAll());
      return { ...loaded, replayMs: performance.now() - startedAt };
    };
    this.#loading ??= load();
    return this.#loading;
  }

  /** Loads the core if necessary, and starts it. */
  async start(): Promise<{ records: number; replayed: number; damaged: number; replayMs: number }> {
    const { durable, replayMs, ...counts } = await this.load();
    const startedAt = performance.now() - replayMs;
    this.#feed({ kind: "start", durable });
    this.#isStarted = true;
    this.#checkpoints?.begin();
    return { records: this.#parts.journal?.records ?? 0, ...counts, replayMs: performance.now() - startedAt };
  }

  /** Also for records that are appended to the journal between {@link load} and {@link start}. */
  async replayMore({ first, payloads }: ReplayedBatch): Promise<void> {
    const { codec } = this.#parts;
    const records = payloads.map((payload): unknown => (payload ? this.#recorded(codec.decode(payload)) : DAMAGED));
    this.#feed({ kind: "replay", first, records });
    await this.#checkpoints?.replayed();
  }

  /** For work that changes rows without a message or a record. Resolves when the store can take more of it. */
  async untilStoreHasRoom(): Promise<void> {
    await (this.#isStarted ? this.storeBacklog : this.#checkpoints?.replayed());
  }

  async #readAll() {
    const durable: unknown[] = [];
    await this.#parts.journal?.replay(0, ({ first, payloads }) => {
      for (const [index, payload] of payloads.entries()) {
        // Such a core cannot use a journal with a gap, and has no peer to repair it from.
        if (payload === undefined) throw new Error(`record ${first + index} of the journal is damaged`);
        durable.push(this.#recorded(this.#parts.codec.decode(payload)));
      }
    });
    return { durable, replayed: durable.length, damaged: 0 };
  }

  async #replayInBatches() {
    const { base, journal, onReplayed } = this.#parts;
    const checkpoint = await this.#checkpoints?.load(base?.through, onReplayed);
    const from = checkpoint?.through ?? base?.from ?? 0;
    let leftBytes = (journal?.bytesFrom(from) ?? 0) + (checkpoint ? 0 : (base?.bytes ?? 0));
    onReplayed?.(leftBytes);
    for await (const input of base?.inputs(checkpoint !== undefined) ?? []) {
      leftBytes -= input.bytes?.length ?? 0;
      this.#feed(input);
      onReplayed?.(leftBytes);
      await this.#checkpoints?.replayed();
    }
    if (checkpoint) this.#feed({ kind: "restore", checkpoint: checkpoint.parts, through: checkpoint.through });
    let [replayed, damaged] = [0, 0];
    await journal?.replay(from, async (batch) => {
      replayed += batch.payloads.length;
      damaged += batch.payloads.filter((payload) => payload === undefined).length;
      await this.replayMore(batch);
      onReplayed?.(journal.bytesFrom(batch.first + batch.payloads.length));
    });
    onReplayed?.(0);
    return { durable: [], replayed, damaged };
  }

  #recorded<Durable>(record: Durable): Durable {
    this.#parts.checkpoints?.companion?.recorded(record);
    return record;
  }

  /** Passes a driver-only input to the core. */
  #feed(input: { readonly kind: string } & Readonly<Record<string, unknown>>): void {
    this.input(input as unknown as WithoutClock<Input>);
  }

  /** Passes one input to the core, which takes ownership of it. Safe to call from within `perform`. */
  input(input: WithoutClock<Input>): void {
    if (this.#stopped) return;
    // Mutated instead of copied with two more fields: V8 gives each such copy its own shape, which slows readers.
    const stamped = input as unknown as Draft<AnyInput>;
    stamped.now = performance.now();
    stamped.wall = Date.now();
    if (this.#stepping) {
      this.#later.push(stamped as Input);
      return;
    }
    this.#stepping = true;
    try {
      this.#step(stamped as Input);
      for (let next = this.#later.shift(); next !== undefined; next = this.#later.shift()) this.#step(next);
    } catch (error) {
      if (error instanceof StoreDamagedError) this.#parts.checkpoints?.store?.damaged(error.message);
      throw error;
    } finally {
      this.#stepping = false;
    }
    this.#checkpoints?.makeIfDue();
    this.#awaitStore();
    this.#armTimer();
    this.#parts.onStepped?.();
  }

  /** The running commit, if the store has fallen behind. An input that does not come from a link should wait for it. */
  get storeBacklog(): Promise<void> | undefined {
    return this.#checkpoints?.backlog;
  }

  #awaitStore(): void {
    const backlog = this.#isAwaitingStore ? undefined : this.storeBacklog;
    if (!backlog) return;
    this.#isAwaitingStore = true;
    this.#parts.onPressure?.(true);
    void backlog.then(() => {
      this.#isAwaitingStore = false;
      this.#parts.onPressure?.(this.#isPaused);
    });
  }

  /** Stops accepting input, and takes a final checkpoint if the core supports them. */
  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.halt();
    await this.#checkpoints?.end();
  }

  /** Stops without a checkpoint. */
  halt(): void {
    this.#stopped = true;
    clearTimeout(this.#timer);
  }

  #step(input: Input): void {
    this.steps += 1;
    for (const effect of this.#parts.core.step(input)) {
      if (effect.kind === "append") this.#append(effect as AppendEffect);
      else if (effect.kind === "readRecord") void this.#read(effect as ReadEffect);
      else if (effect.kind === "repairRecord") void this.#repair(effect as RepairEffect);
      else if (this.#parts.isInternal?.(effect)) this.#parts.perform(effect as unknown as OwnEffect<Effect>);
      else this.#outbox.push({ effect, synced: this.#syncedAppended, written: this.#writtenAppended });
    }
    this.#drain();
  }

  async #read({ number, token }: ReadEffect): Promise<void> {
    const { journal, codec } = this.#parts;
    if (!journal) throw new Error("a core without a journal tried to read records");
    // Whatever the read error, the core's remedy is the same: fetch the record from a peer.
    const record = await journal
      .read(number)
      .then(codec.decode)
      .catch(() => undefined);
    this.#feed({ kind: "recordRead", number, token, record });
  }

  async #repair({ number, record, isReplacement }: RepairEffect): Promise<void> {
    const { journal, codec } = this.#parts;
    if (!journal) throw new Error("a core without a journal tried to repair records");
    const repair = async (payload: Uint8Array): Promise<boolean> => {
      await journal.sync();
      if (!isReplacement) return journal.repair(number, payload);
      await journal.closeBefore(number + 1);
      await journal.rewrite(new Map([[number, payload]]));
      return true;
    };
    const ok = await repair(Uint8Array.from(codec.encode(record))).catch(() => false);
    this.#feed({ kind: "recordRepaired", number, ok });
  }

  #append({ record, durability }: AppendEffect): void {
    const { journal, codec, onPressure } = this.#parts;
    if (!journal) throw new Error("a core without a journal tried to append");
    this.#recorded(record);
    if (!this.#isPaused && journal.pendingBytes > PENDING_HIGH_BYTES) {
      this.#isPaused = true;
      onPressure?.(true);
    }
    if (durability === "synced") {
      this.#syncedAppended += 1;
      journal.append(codec.encode(record), "synced", () => {
        this.#syncedDurable += 1;
        this.#drain();
      });
    } else {
      this.#writtenAppended += 1;
      journal.append(codec.encode(record), "written", () => {
        this.#writtenDurable += 1;
        this.#drain();
      });
    }
  }

  #drain(): void {
    if (this.#isPaused && (this.#parts.journal?.pendingBytes ?? 0) < PENDING_LOW_BYTES) {
      this.#isPaused = false;
      this.#parts.onPressure?.(this.#isAwaitingStore);
    }
    const outbox = this.#outbox;
    while (this.#outboxHead < outbox.length) {
      const waiting = outbox[this.#outboxHead] as Waiting<Effect>;
      if (waiting.synced > this.#syncedDurable || waiting.written > this.#writtenDurable) break;
      this.#outboxHead += 1;
      if (waiting.effect.kind === "send") this.#parts.send(waiting.effect as SendEffect);
      else this.#parts.perform(waiting.effect as unknown as OwnEffect<Effect>);
    }
    if (this.#outboxHead === outbox.length) {
      // Popping one at a time preserves the array's capacity.
      for (; this.#outboxHead > 0; this.#outboxHead--) outbox.pop();
    } else if (this.#outboxHead > 256 && this.#outboxHead * 2 > outbox.length) {
      outbox.splice(0, this.#outboxHead);
      this.#outboxHead = 0;
    }
  }

  #armTimer(): void {
    const wakeAt = this.#parts.core.wakeAt ?? Number.POSITIVE_INFINITY;
    if (wakeAt === this.#timerAt) return;
    // A slightly early timer is kept: it fires, finds nothing due, and arms the right one.
    if (wakeAt > this.#timerAt && wakeAt < this.#timerAt + EARLY_MS && this.#timer !== undefined) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#timerAt = wakeAt;
    if (wakeAt === Number.POSITIVE_INFINITY) return;
    this.#timer = setTimeout(
      () => {
        // Node reads sockets after running timers. If the timer is late, process pending input first: it may be the
        // message that the core would otherwise time out on.
        if (performance.now() - wakeAt > LATE_MS) setImmediate(() => this.#tick());
        else this.#tick();
      },
      Math.min(TIMER_MS_MAX, Math.max(0, Math.ceil(wakeAt - performance.now()))),
    );
  }

  #tick(): void {
    this.#timer = undefined;
    this.#timerAt = Number.POSITIVE_INFINITY;
    const due = this.#parts.core.wakeAt;
    if (due !== undefined && due <= performance.now()) this.input({ kind: "tick" } as unknown as WithoutClock<Input>);
    else this.#armTimer();
  }
}
