/** The driver's work on a replica's snapshot files and closed segments, for one life of its process. */
import {
  type ErasureEffect,
  type Hasher,
  runErasureJob,
  type SnapshotEffect,
  type StateReplica,
  type StateReplicaDurable,
  type Stretch,
  SweepHost,
} from "@redoubt/protocol";
import { isUndecidedFile } from "@redoubt/shared";
import type { Disk } from "./disk.ts";

const WRITE_MS = 3;
const BUILD_MS = 40;

type FileEffect = SnapshotEffect | ErasureEffect;
type Input = { readonly kind: string } & Record<string, unknown>;

const FILE_EFFECTS: ReadonlySet<string> = new Set<FileEffect["kind"]>([
  "buildSnapshot",
  "writeView",
  "dropSnapshot",
  "readSnapshot",
  "writeSnapshot",
  "commitSnapshot",
  "dropHistory",
  "snapshotLoaded",
  "erasureJob",
]);

export const isFileEffect = (effect: { readonly kind: string }): effect is FileEffect => FILE_EFFECTS.has(effect.kind);

interface Process {
  /** Composes an input after a while, unless the process has died. */
  readonly answer: (compose: () => Input | undefined, meanMs: number) => void;
  /** True if a fault has just killed the process at this step. */
  readonly crashesAt: (step: string) => boolean;
}

export class FileWork {
  readonly #host: { readonly disk: Disk; readonly core: unknown };
  readonly #hasher: Hasher;
  readonly #process: Process;
  readonly #records: SweepHost;
  #token = 0;

  constructor(host: { readonly disk: Disk; readonly core: unknown }, hasher: Hasher, process: Process) {
    this.#host = host;
    this.#hasher = hasher;
    this.#process = process;
    this.#records = new SweepHost(hasher, (number) => host.disk.read(number) as StateReplicaDurable | undefined);
  }

  perform(effect: FileEffect): void {
    const { disk, core } = this.#host;
    const { answer } = this.#process;
    if (effect.kind === "dropHistory") disk.dropHistory(effect.base);
    else if (effect.kind === "dropSnapshot") disk.shelf.drop(effect.slot);
    else if (effect.kind === "erasureJob") this.#erase(effect);
    else if (effect.kind === "writeView") {
      const { plan } = effect;
      answer(
        () => ({ kind: "viewWritten", slot: plan.slot, snapshot: disk.shelf.writeView(this.#hasher, plan) }),
        BUILD_MS,
      );
    } else if (effect.kind === "buildSnapshot") {
      const { plan } = effect;
      const { done } = (core as StateReplica).erasures;
      const build = () =>
        disk.shelf.build(this.#hasher, plan, (from) => this.#records.stretch(from, plan.through), done);
      answer(() => ({ kind: "snapshotBuilt", result: build() }), BUILD_MS);
    } else if ("token" in effect) {
      // A write takes effect before its answer, so that a crash can fall between the two.
      if (effect.kind === "writeSnapshot") disk.shelf.write(effect.slot, effect.offset, effect.bytes);
      else if (effect.kind === "commitSnapshot") disk.commitSnapshot(effect.base);
      const bytes = () => (effect.kind === "readSnapshot" ? disk.shelf.read(effect.slot, effect) : new Uint8Array());
      answer(() => ({ kind: "snapshotDone", token: effect.token, bytes: bytes() }), WRITE_MS);
    }
  }

  /** Time passes after each write. A crash can precede the steps `erasure:write`, `erasure:replace` and `erasure:end`. */
  #erase({ token, job }: ErasureEffect): void {
    const { disk } = this.#host;
    const { answer, crashesAt } = this.#process;
    this.#token = token;
    disk.sync();
    if (job.kind === "rewrite") disk.shelf.remove((file) => isUndecidedFile(file, job.snapshot));
    const steps = runErasureJob(this.#hasher, job, disk.firstRecord);
    const goOn = (): Input | undefined => {
      for (let read: Stretch | Uint8Array | undefined; this.#token === token;) {
        const { done, value } = steps.next(read);
        if (done) return crashesAt("erasure:end") ? undefined : { kind: "erasureEnded", token, result: value };
        if (value.kind === "records") read = this.#records.stretch(value.from, job.through);
        else if (value.kind === "read") read = disk.shelf.read(value.file, value);
        else {
          if (crashesAt(`erasure:${value.kind}`)) break;
          if (value.kind === "write") disk.shelf.write(value.file, value.offset, value.bytes);
          else disk.rewrite(value.records);
          answer(goOn, WRITE_MS);
          break;
        }
      }
      return undefined;
    };
    answer(goOn, BUILD_MS / 2);
  }
}
