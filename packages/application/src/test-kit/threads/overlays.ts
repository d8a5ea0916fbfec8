/**
 * Sends the states of jobs to a thread. Copying a state costs far more than running a job on it, so each is sent once,
 * as its difference from the one before.
 */
import type { ExecutionJob, World } from "../cases/jobs.ts";

export interface PostedJob extends Omit<ExecutionJob, "overlay"> {
  /** The position of its overlay among those that the thread holds. */
  readonly position: number;
  /** Only for a new overlay. Undefined removes an entry. */
  readonly changes?: World;
}

/** The thread forgets its overlays when together they have more entries than this. */
const ENTRIES_MAX = 500_000;

export class OverlaySender {
  readonly #positions = new Map<World, number>();
  #last: World = new Map();
  #entries = 0;

  post({ overlay, ...job }: ExecutionJob): PostedJob {
    const known = this.#positions.get(overlay);
    if (known !== undefined) return { ...job, position: known };
    if (this.#entries > ENTRIES_MAX) {
      this.#positions.clear();
      this.#entries = 0;
    }
    const changes = new Map<string, unknown>();
    for (const [object, value] of overlay) if (this.#last.get(object) !== value) changes.set(object, value);
    for (const object of this.#last.keys()) if (!overlay.has(object)) changes.set(object, undefined);
    const position = this.#positions.size;
    this.#positions.set(overlay, position);
    this.#last = overlay;
    this.#entries += overlay.size;
    return { ...job, position, changes };
  }
}

export class OverlayReceiver {
  readonly #overlays: World[] = [];

  /** Must get every posted job, in order. */
  receive({ position, changes, ...job }: PostedJob): ExecutionJob {
    if (changes) {
      const overlay = new Map(this.#overlays.at(-1));
      for (const [object, value] of changes)
        if (value === undefined) overlay.delete(object);
        else overlay.set(object, value);
      this.#overlays.splice(position, Number.POSITIVE_INFINITY, overlay);
    }
    return { ...job, overlay: this.#overlays[position] as World };
  }
}
