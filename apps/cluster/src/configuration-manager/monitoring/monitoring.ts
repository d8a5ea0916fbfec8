/** Connects the service monitor and the outside heartbeat to the rest of the manager. */
import { existsSync } from "node:fs";
import { inStep } from "../../runtime/in-step.ts";
import { closeIncidentsOfRemoved } from "../health/health-events.ts";
import type { Manager } from "../manager.ts";
import type { MemoryFile } from "../storage/memory.ts";
import { OutsideHeartbeat } from "./outside-heartbeat.ts";
import { ServiceMonitor } from "./service-monitor.ts";

const SAMPLE_MS = 1_000;

export class Monitoring {
  readonly service: ServiceMonitor;
  readonly heartbeat: OutsideHeartbeat;
  readonly #manager: Manager;
  #servers: readonly string[] = [];
  #stop: (() => void) | undefined;

  constructor(manager: Manager, memory: MemoryFile) {
    const { server, cluster, database, incidents, registry, membership, degrees, regulator, traffic } = manager;
    this.#manager = manager;
    this.service = new ServiceMonitor({
      self: server.environment.server,
      clusterStartedAt: cluster.startedAt,
      memory,
      incidents,
      registry,
      membership,
      degrees,
      regulator,
      traffic,
      isPlanned: () => degrees.isChanging || manager.rejuvenation.isReplacing,
      isShuttingDown: () => existsSync(server.layout.ending),
    });
    this.heartbeat = new OutsideHeartbeat({
      secretsFolder: server.layout.secrets,
      database,
      incidents,
      isServing: () => this.service.isServing,
    });
  }

  async open(): Promise<void> {
    await this.service.open(performance.now());
    this.#stop = inStep(() => this.#sample(), SAMPLE_MS);
    void this.heartbeat.open();
  }

  close(): void {
    this.#stop?.();
    this.service.close();
    this.heartbeat.close();
  }

  #sample(): void {
    const { registry, incidents } = this.#manager;
    this.service.sample(performance.now());
    for (const name of this.#servers) if (registry.server(name) === undefined) closeIncidentsOfRemoved(incidents, name);
    this.#servers = registry.servers.map(({ server }) => server);
  }
}
