/**
 * The snapshot files on a replica's disk, and the driver's work on them. Bytes that were written but not committed are
 * lost in a power cut.
 */
import {
  buildSnapshot,
  type BuildPlan,
  type BuildResult,
  type ByteRange,
  compareKeys,
  type Hasher,
  type JournalBase,
  manifestRangeOf,
  MemoryRows,
  openManifest,
  StateSnapshot,
  type StateSnapshotPlan,
  type Stretch,
} from "@redoubt/protocol";
import { fileOfSnapshot, type Slot, type SnapshotName } from "@redoubt/shared";

/** `erasures`: how many it reflects. */
export type BuiltSnapshot = SnapshotName & { readonly erasures?: number };

export class SnapshotStore {
  base: JournalBase | undefined;
  /** Everything that was built here, on any of the host's disks. */
  readonly built: BuiltSnapshot[] = [];
  /** Joins from a snapshot, on any of the host's disks. */
  joins = 0;
  readonly #views = new Map<Slot, (readonly [string, Uint8Array])[]>();
  /** The slots of the files that were written from views. */
  readonly #supplied = new Set<Slot>();
  #files = new Map<Slot, Uint8Array>();
  #durable = new Map<Slot, Uint8Array>();
  /** The slot of a snapshot with flipped bits. */
  #damaged: Slot | undefined;
  repairs = 0;

  get hasDamage(): boolean {
    return this.#damaged !== undefined;
  }

  read(slot: Slot, { offset, length }: ByteRange): Uint8Array | undefined {
    const file = this.#files.get(slot);
    return file && offset + length <= file.length ? file.slice(offset, offset + length) : undefined;
  }

  write(slot: Slot, offset: number, bytes: Uint8Array): void {
    const before = this.#files.get(slot) ?? new Uint8Array();
    const file = new Uint8Array(Math.max(before.length, offset + bytes.length));
    file.set(before);
    file.set(bytes, offset);
    this.#files.set(slot, file);
  }

  build(hasher: Hasher, plan: BuildPlan, stretchFrom: (from: number) => Stretch, erasures: number): BuildResult {
    // So small a filter that names collide.
    const building = buildSnapshot(hasher, plan, { rows: new MemoryRows(), filterBytes: 32 });
    let next = building.next(undefined);
    while (!next.done) {
      const step = next.value;
      if (step.kind === "write") this.write(plan.slot, step.offset, step.bytes);
      const bytes = step.kind === "read" ? this.read(fileOfSnapshot(plan.snapshot ?? { slot: 0 }), step) : undefined;
      next = building.next(step.kind === "records" ? stretchFrom(step.from) : bytes);
    }
    if (next.value.kind !== "built") return next.value;
    this.#sync(plan.slot);
    this.built.push({ ...next.value.snapshot, erasures });
    return next.value;
  }

  view(slot: Slot, prefix: string, rows: MemoryRows): void {
    const keys = [...rows.rows.keys()].filter((key) => key.startsWith(prefix)).sort(compareKeys);
    this.#views.set(
      slot,
      keys.map((key) => [key, rows.get(key) as Uint8Array]),
    );
  }

  writeView(hasher: Hasher, plan: StateSnapshotPlan): SnapshotName | undefined {
    const rows = this.#views.get(plan.slot);
    if (!rows) return undefined;
    const file = new StateSnapshot(hasher, plan);
    const first = file.add(rows);
    const { writes, snapshot } = file.finish();
    for (const { offset, bytes } of [...(first ? [first] : []), ...writes]) this.write(plan.slot, offset, bytes);
    this.#supplied.add(plan.slot);
    this.built.push(snapshot);
    return snapshot;
  }

  drop(slot: Slot): void {
    this.#views.delete(slot);
    this.#supplied.delete(slot);
    if (slot !== this.base?.horizon.slot) this.#files.delete(slot);
  }

  /** Views and their files do not survive a process. */
  started(): void {
    for (const slot of [...this.#views.keys(), ...this.#supplied]) this.drop(slot);
  }

  /** Takes the place of the snapshot that the replica joined from. */
  adopt(gathered: SnapshotStore): void {
    this.base = gathered.base;
    this.#files = new Map(gathered.#files);
    this.#durable = new Map(gathered.#files);
  }

  #sync(slot: Slot): void {
    this.#durable.set(slot, this.#files.get(slot) ?? new Uint8Array());
  }

  commit(base: JournalBase): void {
    this.#sync(fileOfSnapshot(base.horizon));
    if (this.#damaged === fileOfSnapshot(base.horizon)) this.repairs += 1;
    if (base.horizon.isJoin && base.horizon.slot !== this.base?.horizon.slot) this.joins += 1;
    this.#damaged = undefined;
    this.base = base;
  }

  /** The files of views lie in a folder of their own. */
  remove(isObsolete: (file: number) => boolean): void {
    for (const files of [this.#files, this.#durable])
      for (const file of files.keys()) if (isObsolete(file) && !this.#supplied.has(file)) files.delete(file);
  }

  /** All but those of views. */
  get files(): Uint8Array[] {
    return [...this.#files].flatMap(([file, bytes]) => (this.#supplied.has(file) ? [] : [bytes]));
  }

  /** Flips a bit of the current snapshot, at this fraction of its length. */
  damage(place: number): void {
    if (!this.base) return;
    const { bytes } = this.base.horizon;
    const slot = fileOfSnapshot(this.base.horizon);
    const offset = Math.floor(place * bytes);
    const [byte = 0] = this.read(slot, { offset, length: 1 }) ?? [];
    this.write(slot, offset, Uint8Array.of(byte ^ 1));
    this.#sync(slot);
    this.#damaged = slot;
  }

  tear(): void {
    this.#files = new Map(this.#durable);
  }

  wipe(): void {
    this.base = undefined;
    this.#damaged = undefined;
    this.#files.clear();
    this.#durable.clear();
  }

  /** The inputs that precede a replay. The parts are needed only without a checkpoint. */
  *startInputs(hasher: Hasher, withParts: boolean): Generator<{ readonly kind: string } & Record<string, unknown>> {
    const { base } = this;
    if (!base) return;
    const { horizon } = base;
    const manifest = this.read(fileOfSnapshot(horizon), manifestRangeOf(horizon));
    yield { kind: "based", base, manifest };
    const parts = withParts ? (openManifest(hasher, horizon, manifest)?.parts ?? []) : [];
    for (const [index, part] of parts.entries())
      yield { kind: "basePart", index, bytes: this.read(fileOfSnapshot(horizon), part) };
  }
}
