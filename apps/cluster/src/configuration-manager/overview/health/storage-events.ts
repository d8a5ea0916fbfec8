/**
 * Reports disk corruption found by replicas: one event per finding, and one incident per server while any of it is
 * unrepaired (docs/operate/storage.md). The masters forward the findings, sometimes twice, so events are deduplicated by
 * number.
 */
import { type DamageEvent, type ServerName, trimOldest } from "@redoubt/shared";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { ManagerFeed } from "../../storage/feed.ts";

const KNOWN_MAX = 10_000;
/** Damaged records remembered per server, until they are repaired. */
const OPEN_MAX = 4_096;

const placeOf = (record: number): string =>
  record < 0 ? "its snapshot or journal does not match its checksums" : `record ${record} of its journal`;

export class StorageEvents {
  readonly #feed: ManagerFeed;
  readonly #incidents: Incidents;
  readonly #nodeOf: (server: ServerName) => string;
  readonly #known = new Set<string>();
  readonly #open = new Map<ServerName, Set<number | string>>();

  constructor(feed: ManagerFeed, incidents: Incidents, nodeOf: (server: ServerName) => string) {
    this.#feed = feed;
    this.#incidents = incidents;
    this.#nodeOf = nodeOf;
  }

  take(server: ServerName, events: readonly DamageEvent[]): void {
    for (const event of events) {
      const key = `${server} ${event.identity} ${event.number}`;
      if (this.#known.has(key)) continue;
      this.#known.add(key);
      trimOldest(this.#known, KNOWN_MAX);
      this.#report(server, event);
    }
  }

  #report(server: ServerName, { state, record, object, version, index, at }: DamageEvent): void {
    void this.#feed.record({
      kind: "storage.damage",
      severity: state === "found" ? "warning" : "notice",
      server,
      state,
      record,
      version,
      node: this.#nodeOf(server),
      object: object === "" ? null : object,
      ...(index !== undefined && { index }),
      seenAt: new Date(at).toISOString(),
    });
    const open = this.#open.get(server) ?? new Set();
    this.#open.set(server, open);
    if (state === "found" && open.size < OPEN_MAX) open.add(index ?? record);
    else open.delete(index ?? record);
    const key = `disk-damage:${server}`;
    if (state === "found") {
      void this.#incidents.report({
        key,
        kind: "disk-damage",
        title: `${server} found corrupt data on its disk`,
        severity: "warning",
        subject: server,
        text: index === undefined ? placeOf(record) : `${index} differs from the objects, and is being built again`,
        evidence: index === undefined ? { record, object, version } : { index },
      });
    } else if (open.size === 0)
      void this.#incidents.close(
        key,
        index === undefined
          ? "all corrupt records were repaired from other replicas"
          : "the index was built again from the objects",
      );
  }
}
