/** State shared by all drills of a run: the channel to the manager, the bystanders, and the locks that keep drills from interfering. */
import type { DrillServer, DrillStatus, ManagerChannel } from "./channel.ts";
import { serversOf, until } from "./channel.ts";
import { Hosts } from "./hosts/hosts.ts";
import type { DrillTraffic } from "./load/traffic.ts";
import { Turns } from "./load/turns.ts";
import type { SeenRequest } from "./results/report.ts";

export const LEASE_HOLDER = "lease holder";

export interface Escape {
  readonly drill: string;
  /** Milliseconds since 1970. */
  readonly from: number;
  readonly to: number;
}

/** A wrong reply to a request that overlapped the undetected period. */
export const hasEscaped = (
  { judgement, startedAt, answeredAt }: SeenRequest,
  { from, to }: Omit<Escape, "drill">,
): boolean => judgement === "wrong" && answeredAt >= from && startedAt <= to;

export class Stage {
  readonly channel: ManagerChannel;
  readonly hosts: Hosts;
  readonly data: string;
  readonly clientUrl: string;
  readonly bystanders: DrillTraffic;
  /** Only one drill at a time misbehaves or moves leases, so that a detection can be attributed to it. */
  readonly acting = new Turns();
  /** Initial balances are not read during misbehaviour that may escape, because a wrong one would go unnoticed. */
  readonly reading = new Turns();
  /** The PID of the faulty.ts process that replaced each server. */
  readonly surrounded = new Map<string, number>();
  readonly #taken = new Set<string>();
  readonly #escapes: Escape[] = [];
  readonly #traffic: Set<DrillTraffic>;

  constructor(parts: Pick<Stage, "channel" | "data" | "clientUrl" | "bystanders">) {
    this.channel = parts.channel;
    this.hosts = new Hosts(parts.channel);
    this.data = parts.data;
    this.clientUrl = parts.clientUrl;
    this.bystanders = parts.bystanders;
    this.#traffic = new Set([parts.bystanders]);
  }

  /** Registers traffic, so that it pauses with the rest. */
  async withTraffic<Value>(traffic: DrillTraffic, work: () => Promise<Value>): Promise<Value> {
    this.#traffic.add(traffic);
    try {
      return await work();
    } finally {
      this.#traffic.delete(traffic);
    }
  }

  /** Runs `work` while holding the `acting` lock. The drill's own clients are paused outside it. */
  async perform<Value>(traffic: DrillTraffic, work: () => Promise<Value>): Promise<Value> {
    await traffic.rest();
    return this.acting.take(async () => {
      traffic.resume();
      try {
        return await this.withTraffic(traffic, work);
      } finally {
        void traffic.rest();
      }
    });
  }

  /** Pauses all traffic during `work`: requests inside a drained server would be screened as if it had crashed. */
  async quietly(work: () => Promise<void>): Promise<void> {
    await Promise.all([...this.#traffic].map((traffic) => traffic.rest()));
    try {
      await work();
    } finally {
      for (const traffic of this.#traffic) traffic.resume();
    }
  }

  /**
   * Reserves an execution server until the drill gives it back. Waits a while for one without leases, because killing
   * the lease holder disturbs the active drill.
   */
  async take(): Promise<DrillServer> {
    const spareUntil = Date.now() + SPARE_LIMIT_MS;
    const found = await until(TAKE_LIMIT_MS, async () => {
      const servers = serversOf(await this.channel.status(), "execution-server");
      const free = servers.filter(({ name, state }) => state === "up" && !this.#taken.has(name));
      const spare = free.find(({ role }) => role !== LEASE_HOLDER);
      const chosen = spare ?? (Date.now() > spareUntil ? free[0] : undefined);
      if (chosen) this.#taken.add(chosen.name);
      return chosen;
    });
    if (found === undefined) throw new Error("no execution server is free for a drill");
    return found;
  }

  giveBack(server: string): void {
    this.#taken.delete(server);
  }

  /** Records a period in which wrong replies were allowed to escape. They count only for that drill. */
  noteEscape(measured: Escape): void {
    this.#escapes.push(measured);
  }

  /**
   * The answered requests that count for this drill: its own clients' and the bystanders' while it ran, except those
   * that escaped in another drill that measures escapes.
   */
  seenBy(drill: string, own: readonly SeenRequest[], startedAt: number): readonly SeenRequest[] {
    const others = this.#escapes.filter((measured) => measured.drill !== drill);
    const bystanders = this.bystanders.seen.filter(({ answeredAt }) => answeredAt >= startedAt);
    return [...own, ...bystanders].filter((request) => !others.some((measured) => hasEscaped(request, measured)));
  }
}

const TAKE_LIMIT_MS = 20_000;
const SPARE_LIMIT_MS = 10_000;

export const findServer = (status: DrillStatus, name: string): DrillServer | undefined =>
  status.nodes.flatMap(({ servers }) => servers).find((server) => server.name === name);
