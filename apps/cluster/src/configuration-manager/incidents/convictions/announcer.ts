/** Records the progress of convictions in their incidents and in the feed, without making a replacement wait for the database. */
import { type ConvictionRecord, isOpen } from "../../storage/conviction-records.ts";
import type { ConvictionParts } from "./parts.ts";

const INCIDENT = "server-convicted";

export const titleOf = ({ server, act, isProved }: ConvictionRecord): string =>
  `${server} ${isProved ? "is proved faulty" : "misbehaves persistently"} (${act.replaceAll("-", " ")})`;

export const progressOf = ({ state, detail }: ConvictionRecord): string =>
  state === "waiting" ? `replacement is waiting: ${detail}` : detail;

export class Announcer {
  readonly #parts: ConvictionParts;
  /** The latest progress that is queued or recorded, by conviction. */
  readonly #queued = new WeakMap<ConvictionRecord, string>();
  #tail: Promise<void> = Promise.resolve();

  constructor(parts: ConvictionParts) {
    this.#parts = parts;
  }

  /** Does nothing if this progress is already recorded. */
  announce(record: ConvictionRecord): void {
    const progress = `${record.state} ${record.detail}`;
    if ((this.#queued.get(record) ?? record.announced) === progress) return;
    this.#queued.set(record, progress);
    const snapshot = { ...record };
    this.#tail = this.#tail
      .then(() => this.#record(snapshot))
      .then(() => {
        record.announced = progress;
        this.#parts.memory.write();
      })
      // Writes are retried until the manager shuts down. The next manager then announces it.
      .catch(() => undefined);
  }

  async #record(record: ConvictionRecord): Promise<void> {
    const { incidents, feed, membership } = this.#parts;
    const { id, server, component, state, act, evidence, isProved, isolated } = record;
    const node = membership.nodeOf(server);
    const key = `${INCIDENT}:${server}:${id}`;
    const cause = progressOf(record);
    if (isOpen(record))
      await incidents.report({
        key,
        kind: INCIDENT,
        title: titleOf(record),
        severity: isProved ? "critical" : "warning",
        subject: server,
        node,
        detail: evidence,
        text: cause,
        evidence: { act, evidence, proved: isProved, state, archiveId: isolated?.archiveId ?? null },
      });
    await feed.record({ kind: "server.replacement", severity: "notice", server, component, node, state, cause });
    if (!isOpen(record)) await incidents.close(key, cause);
  }
}
