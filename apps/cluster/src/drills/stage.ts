/** State shared by the drills of a run, which run one at a time: the channel to the manager and the bystanders. */
import { type DrillServer, type DrillStatus, type ManagerChannel, serversOf, until } from "./channel.ts";
import { Hosts } from "./hosts/hosts.ts";
import type { SeenRequest } from "./load/lanes.ts";
import type { DrillTraffic } from "./load/traffic.ts";

export const LEASE_HOLDER = "lease holder";

export class Stage {
  readonly channel: ManagerChannel;
  readonly hosts: Hosts;
  readonly data: string;
  readonly clientUrl: string;
  readonly bystanders: DrillTraffic;
  /** The PID of the faulty.ts process that replaced each server. */
  readonly surrounded = new Map<string, number>();
  readonly #taken = new Set<string>();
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

  /** Runs `work` under the drill's own traffic, which is paused before and after. */
  async perform<Value>(traffic: DrillTraffic, work: () => Promise<Value>): Promise<Value> {
    await traffic.rest();
    traffic.resume();
    try {
      return await this.withTraffic(traffic, work);
    } finally {
      void traffic.rest();
    }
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
   * the lease holder disturbs the bystanders.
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

  /**
   * The requests that count for the drill that began at `startedAt`: its own clients', and those that bystanders have sent
   * since. Waits for the bystanders' requests in flight, so that a late reply counts for this drill and not for the next.
   */
  async seenSince(own: readonly SeenRequest[], startedAt: number): Promise<readonly SeenRequest[]> {
    await this.bystanders.rest(IN_FLIGHT_LIMIT_MS);
    const bystanders = this.bystanders.seen.filter((request) => request.startedAt >= startedAt);
    this.bystanders.resume();
    return [...own, ...bystanders];
  }
}

/** Longer than clients retry a request. */
const IN_FLIGHT_LIMIT_MS = 35_000;
const TAKE_LIMIT_MS = 20_000;
const SPARE_LIMIT_MS = 10_000;

export const findServer = (status: DrillStatus, name: string): DrillServer | undefined =>
  status.nodes.flatMap(({ servers }) => servers).find((server) => server.name === name);
