/**
 * Tracks the execution servers: the current process of each, discarded processes, load and failure counts. It also
 * chooses the lease holder for a domain.
 */
import { type RegulatorConfigurationMessage, type RequestId, type ServerName, trimOldest } from "@redoubt/shared";
import type { Random } from "../../core.ts";
import type { TokenBucket } from "../../token-bucket.ts";

export interface ExecutionServer {
  readonly server: ServerName;
  readonly incarnation: string;
  readonly publicKey: string;
  /** Wall-clock time at which this regulator first heard of it. */
  readonly since: number;
  /** Requests it runs now. */
  readonly running: Set<RequestId>;
  /** The running requests that have a dedicated worker. */
  readonly alone: Set<RequestId>;
  /** The running requests that are being retried in batches after a crash with many co-residents. */
  readonly batched: Set<RequestId>;
  /** Rate limit on its failure reports, created on the first one. */
  failureReports: TokenBucket | undefined;
  /** Testers that received unsolicited results from it. */
  readonly inventedBy: Set<ServerName>;
  /** Concurrency limit. Starts at {@link CAPACITY_FIRST} and grows by one with each successful request. */
  capacity: number;
  /** Requests it has answered. */
  served: number;
  /** By epoch: when a conflict that it had reported was excused (attribution/shadow-runs/newest-versions.ts). */
  excused?: Map<number, number>;
}

/**
 * Initial concurrency limit (slow start). A new holder inherits its predecessor's backlog. Given all of it on a busy
 * machine, it would miss every deadline, be discarded, and pass the backlog on indefinitely.
 */
const CAPACITY_FIRST = 16;
/** More would only wait in its queue while their deadlines run. */
export const CAPACITY_MAX = 512;

export const growCapacity = (server: ExecutionServer): void => {
  server.capacity = Math.min(CAPACITY_MAX, server.capacity + 1);
  server.served += 1;
};

/** Each strike expires after this long. */
const STRIKE_MS = 10 * 60_000;
/** Time after an execution server's failure in which samples and dry runs wait for the backlog. @limit Sanctions */
const RECOVERY_MS = 8_000;
/** Requests in progress from which the start of a worker, which takes a core for a moment, would delay clients. */
const BUSY_FROM = 4;
const DISCARDED_KEPT_MAX = 1_024;

export interface ChoiceRules {
  readonly isPossible?: (server: ExecutionServer) => boolean;
  /** Default: the requests it runs. */
  readonly loadOf?: (server: ExecutionServer) => number;
}

export class ExecutionServers {
  readonly #servers = new Map<ServerName, ExecutionServer>();
  /** `server incarnation` of processes that get no more work, oldest first. */
  readonly #discarded = new Set<string>();
  readonly #strikes = new Map<ServerName, number[]>();
  /** Wall-clock time until which each server was on the manager's list; infinite while it is. */
  readonly #listedUntil = new Map<ServerName, number>();

  /** Applies the manager's list. Returns the processes that are no longer on it. */
  configure(list: RegulatorConfigurationMessage["executionServers"], wall = 0): ExecutionServer[] {
    const gone: ExecutionServer[] = [];
    for (const known of [...this.#servers.values()]) {
      const listed = list.find((entry) => entry.server === known.server);
      if (listed?.incarnation === known.incarnation) continue;
      this.#servers.delete(known.server);
      gone.push(known);
    }
    for (const [server, until] of this.#listedUntil)
      if (wall - until >= STRIKE_MS) this.#listedUntil.delete(server);
      else this.#listedUntil.set(server, Math.min(until, wall));
    for (const { server, incarnation, publicKey } of list) {
      this.#listedUntil.set(server, Infinity);
      if (this.#servers.has(server) || this.#discarded.has(`${server} ${incarnation}`)) continue;
      this.#servers.set(server, {
        server,
        incarnation,
        publicKey,
        since: wall,
        running: new Set(),
        alone: new Set(),
        batched: new Set(),
        failureReports: undefined,
        inventedBy: new Set(),
        capacity: CAPACITY_FIRST,
        served: 0,
      });
    }
    return gone;
  }

  /** The live process of that name. */
  get(server: ServerName): ExecutionServer | undefined {
    return this.#servers.get(server);
  }

  isLive(server: ServerName, incarnation?: string): boolean {
    const known = this.#servers.get(server);
    return known !== undefined && (incarnation === undefined || known.incarnation === incarnation);
  }

  /** No more work for this process. Returns it when it was live. */
  remove(server: ServerName, incarnation: string): ExecutionServer | undefined {
    this.#discarded.add(`${server} ${incarnation}`);
    trimOldest(this.#discarded, DISCARDED_KEPT_MAX);
    const known = this.#servers.get(server);
    if (known?.incarnation !== incarnation) return undefined;
    this.#servers.delete(server);
    return known;
  }

  /** `server incarnation`, oldest first. */
  get discarded(): readonly string[] {
    return [...this.#discarded];
  }

  restoreDiscarded(discarded: readonly string[]): void {
    for (const process of discarded) this.#discarded.add(process);
    for (const { server, incarnation } of this.live)
      if (this.#discarded.has(`${server} ${incarnation}`)) this.#servers.delete(server);
  }

  strike(server: ServerName, now: number): void {
    const recent = (this.#strikes.get(server) ?? []).filter((at) => now - at < STRIKE_MS).slice(-31);
    this.#strikes.set(server, [...recent, now]);
  }

  /** True if a server that failed after this time has no new process yet. */
  isMissingSince(since: number): boolean {
    return [...this.#strikes].some(([server, times]) => !this.#servers.has(server) && (times.at(-1) ?? 0) > since);
  }

  /** Servers that had a process a short while ago, and will probably have one again. */
  awaited(wall: number): ServerName[] {
    return [...this.#listedUntil].flatMap(([server, until]) =>
      wall - until < STRIKE_MS && !this.#servers.has(server) ? [server] : [],
    );
  }

  hasFailedSince(since: number): boolean {
    return [...this.#strikes.values()].some((times) => (times.at(-1) ?? 0) > since);
  }

  /** True while the requests that arrived during a failover are being served. */
  hasBacklog(now: number): boolean {
    const running = this.live.reduce((sum, server) => sum + server.running.size, 0);
    return running >= BUSY_FROM && this.hasFailedSince(now - RECOVERY_MS);
  }

  strikes(server: ServerName, now: number): number {
    return (this.#strikes.get(server) ?? []).filter((at) => now - at < STRIKE_MS).length;
  }

  /**
   * The live server with the fewest strikes, then the lowest load, then at random. Servers in `avoid` are a last
   * resort, and those that fail `isPossible` are never chosen.
   */
  choose(
    now: number,
    random: Random,
    avoid: ReadonlySet<ServerName>,
    { isPossible = () => true, loadOf = ({ running }) => running.size }: ChoiceRules = {},
  ): ExecutionServer | undefined {
    const live = this.live.filter(isPossible);
    const preferred = live.filter(({ server }) => !avoid.has(server));
    const candidates = (preferred.length > 0 ? preferred : live).map((candidate) => ({
      candidate,
      strikes: this.strikes(candidate.server, now),
      load: loadOf(candidate),
      tie: random(),
    }));
    candidates.sort((left, right) => left.strikes - right.strikes || left.load - right.load || left.tie - right.tie);
    return candidates[0]?.candidate;
  }

  get live(): readonly ExecutionServer[] {
    return [...this.#servers.values()];
  }
}
