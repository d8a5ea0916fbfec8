/** Injects the faults of a plan, counts them, and heals all of them at the end. */
import { componentOf, type ServerName } from "@redoubt/shared";
import type { Host } from "../runtime/host.ts";
import type { Network } from "../runtime/network.ts";
import type { FaultEvent, FaultPlan, Stage } from "./faults.ts";

export interface InjectorDependencies {
  readonly network: Network;
  readonly hosts: ReadonlyMap<ServerName, Host>;
  readonly later: (delayMs: number, run: () => void) => void;
  readonly count: (kind: string) => void;
  /** Called just before the disk is wiped. */
  readonly diskLost: (server: ServerName) => void;
  readonly databases: Stage["databases"];
  readonly start: (host: Host) => void;
  /** The health monitor detects that an execution server died, and restarts it. */
  readonly executionServerDied: (server: ServerName) => void;
  readonly manager: Pick<Stage, "wantMembers" | "wantReplicas" | "wantMasters" | "pauseFor">;
  readonly moveLeases: (forMs: number) => void;
  readonly takeOver: Stage["takeOver"];
  readonly arrive: Stage["arrive"];
}

type Of<Kind extends FaultEvent["kind"]> = Extract<FaultEvent, { kind: Kind }>;

const ORDER_REPEAT_MS = 40;

export class FaultInjector {
  readonly #world: InjectorDependencies;

  constructor(dependencies: InjectorDependencies) {
    this.#world = dependencies;
  }

  schedule(plan: FaultPlan): void {
    this.#world.network.faults = plan.network;
    for (const event of plan.events) this.#world.later(event.atMs, () => this.#inject(event));
  }

  #inject(event: FaultEvent): void {
    switch (event.kind) {
      case "crash":
        for (const server of event.servers) this.#crash(server, event.lastsMs, "killed");
        return;
      case "crashAtEffect":
        this.#crashAtEffect(event);
        return;
      case "powerCut":
        this.#world.count("powerCuts");
        for (const server of event.servers) this.#crash(server, event.lastsMs, "power-cut");
        return;
      case "leaderCrash":
        this.#crashLeader(event);
        return;
      case "everythingAtOnce":
        this.#world.count("everythingAtOnce");
        for (const server of this.#world.hosts.keys()) this.#crash(server, event.lastsMs, "power-cut");
        return;
      case "partition":
        this.#partition(event);
        return;
      case "linkCut":
        this.#world.count("linkCuts");
        this.#cut([[event.from, event.to]], event.lastsMs);
        return;
      case "ambush":
        this.#ambush(event);
        return;
      case "freeze":
        this.#world.count("freezes");
        this.#world.hosts.get(event.server)?.freeze(event.lastsMs);
        return;
      case "bitFlips":
        this.#flipBits(event);
        return;
      case "wipe":
        this.#wipe(event);
        return;
      case "database":
        this.#world.count(`databases:${event.comesBack}`);
        this.#world.databases.fail(event.server, event.lastsMs, event.comesBack);
        return;
      case "slowDisk":
        this.#slowDisk(event);
        return;
      case "clockJump":
        this.#world.count("clockJumps");
        for (const server of event.servers) this.#world.hosts.get(server)?.disturbClock(event.shiftMs, event.drift);
        return;
      case "memberOrder":
        this.#world.count("memberOrders");
        this.#world.manager.wantMembers(event.members);
        return;
      case "masterOrder":
        this.#world.count("masterOrders");
        this.#orderMasters(event);
        return;
      case "leaseMove":
        this.#world.moveLeases(event.lastsMs);
        return;
      case "script":
        event.run(this.#stage);
    }
  }

  get #stage(): Stage {
    const { hosts, later, network, manager, databases } = this.#world;
    return {
      hosts,
      databases,
      later,
      wantMembers: (count, after) => manager.wantMembers(count, after),
      wantReplicas: (servers) => manager.wantReplicas(servers),
      wantMasters: (servers, failedReplicas) => manager.wantMasters(servers, failedReplicas),
      pauseFor: (repair) => manager.pauseFor(repair),
      cut: (links) => {
        for (const [from, to] of links) network.cut(from, to);
        return () => {
          for (const [from, to] of links) network.mend(from, to);
        };
      },
      lose: (kind) => network.lose(kind),
      wipe: (server, lastsMs) => this.#wipe({ kind: "wipe", server, lastsMs, atMs: 0 }),
      crash: (server, lastsMs, how) => this.#crash(server, lastsMs, how),
      moveLeases: (forMs) => this.#world.moveLeases(forMs),
      takeOver: (former, onLease) => this.#world.takeOver(former, onLease),
      arrive: (from, effect) => this.#world.arrive(from, effect),
    };
  }

  #orderMasters({ staying, lastsMs }: Of<"masterOrder">): void {
    const { hosts, later, manager } = this.#world;
    const all = [...hosts.values()].flatMap(({ component, server }) => (component === "state-master" ? [server] : []));
    for (let at = 0; at < 2 * lastsMs; at += ORDER_REPEAT_MS)
      later(at, () => manager.wantMasters(at < lastsMs ? staying : all));
  }

  #crashAtEffect({ server, effects, only, lastsMs }: Of<"crashAtEffect">): void {
    const host = this.#world.hosts.get(server);
    host?.crashAfter(effects, only, (effect) => {
      this.#world.count(`crashAt:${host.component}:${effect}`);
      this.#crash(server, lastsMs, "killed");
    });
  }

  #crashLeader(event: Of<"leaderCrash">): void {
    for (const host of this.#world.hosts.values()) {
      // Faults may inspect a core to choose their target; checkers may not.
      const isLeader = host.component === "state-master" && "isPrimary" in host.core && host.core.isPrimary === true;
      if (!isLeader || !host.running) continue;
      this.#world.count("leaderCrashes");
      this.#crash(host.server, event.lastsMs, "killed");
    }
  }

  #crash(server: ServerName, lastsMs: number, how: "killed" | "power-cut"): void {
    const host = this.#world.hosts.get(server);
    if (!host?.running) return;
    this.#world.count("crashes");
    const { torn, tail } = host.crash(how);
    if (torn > 0) this.#world.count("tornWrites");
    if (tail > 0) this.#world.count("lostTails");
    if (componentOf(server) === "execution-server") {
      this.#world.executionServerDied(server);
      return;
    }
    const life = host.life;
    this.#world.later(lastsMs, () => {
      if (!host.running && host.life === life) this.#world.start(host);
    });
  }

  #partition({ side, oneWay, lastsMs }: Of<"partition">): void {
    this.#world.count(oneWay ? "oneWayPartitions" : "partitions");
    const inside = new Set(side);
    const links: [string, string][] = [];
    for (const here of inside) {
      for (const there of this.#world.hosts.keys()) {
        if (inside.has(there)) continue;
        links.push([here, there]);
        if (!oneWay) links.push([there, here]);
      }
    }
    this.#cut(links, lastsMs);
  }

  #cut(links: readonly (readonly [string, string])[], lastsMs: number): void {
    const { network, later } = this.#world;
    for (const [from, to] of links) network.cut(from, to);
    later(lastsMs, () => {
      for (const [from, to] of links) network.mend(from, to);
    });
  }

  #ambush({ starved, late, targets, lastsMs }: Of<"ambush">): void {
    const { executionServers, masters, replicas } = targets;
    this.#world.count("ambushes");
    this.#cut(pairs(executionServers, [starved]), lastsMs);
    this.#cut(pairs(replicas, masters), lastsMs);
    this.#cut(pairs([late], masters), 2 * lastsMs);
    this.#world.later(lastsMs, () => {
      for (const server of executionServers) this.#crash(server, 0, "killed");
    });
  }

  #flipBits({ server, places }: Of<"bitFlips">): void {
    const disk = this.#world.hosts.get(server)?.disk;
    for (const place of places) {
      if (!disk || disk.syncedCount === 0) return;
      this.#world.count("bitFlips");
      disk.damage(Math.floor(place * disk.syncedCount));
    }
  }

  /** Also works on a host that is down. */
  #wipe({ server, lastsMs }: Of<"wipe">): void {
    const host = this.#world.hosts.get(server);
    if (!host) return;
    this.#world.count(host.component === "state-master" ? "wipedMasters" : "wipes");
    this.#crash(server, lastsMs, "killed");
    this.#world.diskLost(server);
    host.disk.wipe();
  }

  #slowDisk({ server, syncMs, lastsMs }: Of<"slowDisk">): void {
    const host = this.#world.hosts.get(server);
    if (!host) return;
    this.#world.count("slowDisks");
    host.syncMs = syncMs;
    this.#world.later(lastsMs, () => host.healDisk());
  }

  heal(): void {
    this.#world.network.heal();
    for (const host of this.#world.hosts.values()) {
      host.heal();
      host.thaw();
      if (!host.running && host.component !== "execution-server") this.#world.start(host);
    }
  }
}

const pairs = (from: readonly ServerName[], to: readonly ServerName[]): [string, string][] =>
  from.flatMap((here) => to.map((there): [string, string] => [here, there]));
