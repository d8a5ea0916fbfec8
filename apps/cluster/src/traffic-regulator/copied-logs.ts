/**
 * A standby's copy of the primary's logs: a core that has not started, and a journal that begins with the primary's snapshot. A
 * failover therefore needs no replay, and a standby that is killed during one restarts like any other regulator.
 */
import type { TrafficRegulator } from "@redoubt/protocol";
import type { Epoch } from "@redoubt/shared";
import { discardJournal } from "../adapters/journal/discard.ts";
import type { Journal } from "../adapters/journal/index.ts";
import { Checkpoints, keepCheckpoint } from "../runtime/checkpoints/checkpoints.ts";
import { recordCodec } from "../runtime/record-codec.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import { openServerJournal } from "../server-base/component.ts";
import { checkpointOptions } from "./checkpoint-options.ts";
import { LogUpkeep } from "./log-upkeep.ts";

export interface CopiedState {
  readonly epoch: Epoch;
  readonly through: number;
  readonly parts: readonly Uint8Array[];
}

export class CopiedLogs {
  readonly core: TrafficRegulator;
  readonly journal: Journal;
  readonly upkeep: LogUpkeep;
  readonly #checkpoints: Checkpoints;
  #isStopping = false;

  private constructor(core: TrafficRegulator, journal: Journal, server: ServerProcess) {
    this.core = core;
    this.journal = journal;
    this.upkeep = new LogUpkeep(core, journal, server.log);
    this.#checkpoints = new Checkpoints(core, journal, checkpointOptions(server, this.upkeep));
    this.#checkpoints.begin();
    this.#checkpoints.makeIfDue();
    // The journal is closed before the links, which were opened first.
    server.onStop(async () => {
      this.#isStopping = true;
    });
  }

  /** Replaces this server's own state and journal. */
  static async begin(server: ServerProcess, core: TrafficRegulator, state: CopiedState): Promise<CopiedLogs> {
    const { epoch, through, parts } = state;
    step(core, { kind: "restore", checkpoint: parts, through });
    step(core, { kind: "succeed", epoch, records: 0 });
    const checkpoint = core.checkpoint();
    if (!checkpoint) throw new Error("cannot checkpoint the primary's snapshot");
    const { node, server: name } = server.environment;
    discardJournal(server.layout.journal(node, name));
    const journal = await openServerJournal(server, { mayBeCut: true });
    await keepCheckpoint(journal, checkpointOptions(server).owner, checkpoint);
    return new CopiedLogs(core, journal, server);
  }

  /** Also call it without records, because an erasure may be waiting for its checkpoint. */
  take(records: readonly Uint8Array[]): void {
    if (this.#isStopping) return;
    const first = this.journal.records;
    for (const record of records) this.journal.append(record, "written");
    if (records.length > 0)
      step(this.core, { kind: "replay", first, records: records.map(recordCodec.decode) as never });
    this.#checkpoints.makeIfDue();
  }
}

type Input = Parameters<TrafficRegulator["step"]>[0];
type Timeless<Each> = Each extends Input ? Omit<Each, "now" | "wall"> : never;

/** Steps a core that has no driver yet. */
export const step = (core: TrafficRegulator, input: Timeless<Input>): void =>
  void core.step({ ...input, now: performance.now(), wall: Date.now() } as Input);
