/** The manager operations available to a drill. Each works as it does for an administrator. */
import { isAlive, readProcessRecord } from "../../adapters/supervisor/index.ts";
import { portsOf } from "../../runtime/ports.ts";
import { recordProcess } from "../../runtime/record-process.ts";
import { ClusterView } from "../administration-port/cluster.ts";
import type { Manager } from "../manager.ts";
import { DrillRuns, type DrillTools } from "./drill-runs.ts";

/** Call this after the rest of the manager is constructed. */
export function drillRunsOf(manager: Manager): DrillRuns {
  const { cluster, server, feed } = manager;
  const { layout, environment, log } = server;
  const ports = portsOf(cluster.portBase);
  return new DrillRuns({
    allowed: cluster.drills,
    assignment: {
      data: environment.data,
      clientUrl: `http://127.0.0.1:${ports.clientApi}`,
      administrationUrl: `http://127.0.0.1:${ports.administration}`,
    },
    feed,
    log,
    recordProcess: (name, pid) => recordProcess(layout.run, name, pid),
    isRecordedAlive: (name) => {
      const record = readProcessRecord(layout.run, name);
      return record !== undefined && isAlive(record);
    },
    tools: drillToolsOf(manager),
  });
}

function drillToolsOf(manager: Manager): DrillTools {
  const { membership, regulator, clients, blocks, rejuvenation, degrees, applications, state } = manager;
  const actor = { name: "drill", role: "admin", via: "local" } as const;
  const view = new ClusterView(manager);
  return {
    replaceServer: (name, entry, isLasting) => membership.replace(name, entry, isLasting),
    drain: (servers) => regulator.drain(servers),
    endDrain: (servers) => regulator.endDrain(servers),
    addClient: (client, roles) => clients.add(client, roles, actor),
    revokeClient: (client) => clients.revoke(client),
    unblock: async (host) => void (await blocks.unblock({ host }, actor)),
    readObject: async (object) => void (await state.describe(object)),
    renew: (servers) => void rejuvenation.ask(servers, actor, { standIns: false }),
    wantedOf: (component) => degrees.wantedOf(component),
    async wantServers(component, count) {
      const { planId, version } = await degrees.plan({ component, unit: "count", target: count }, actor);
      await degrees.apply({ planId, version }, actor);
    },
    currentVersion: () => applications.current,
    deploy: async (hash) => void (await applications.deploy({ hash, trialRequests: 0 }, actor)),
    rollBack: async () => void (await applications.rollBack(undefined, actor)),
    status: () => view.status(),
    convictions: () => manager.convictions.list(),
    dismiss: (name) => manager.convictions.dismiss(name, actor),
  };
}
