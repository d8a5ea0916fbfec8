/** Connects the alerts to the manager's other parts. */
import { join } from "node:path";
import { Alerts } from "./alerts/alerts.ts";
import { lostWithout } from "./degrees/node-loss.ts";
import type { Manager } from "./manager.ts";
import { secretOf } from "./storage/secret-settings.ts";

export function alertsOf(manager: Manager): Alerts {
  const { cluster, database, membership, registry, feed, incidents } = manager;
  const { layout, log } = manager.server;
  const common = { cluster, database, membership, registry, feed, incidents, log };
  return new Alerts({
    ...common,
    webhookKey: secretOf(join(layout.secrets, "webhook-key")),
    clusterName: cluster.name,
    console: manager.consoleAddress,
    secretsFolder: layout.secrets,
    get nodes() {
      return manager.nodes.all.map(({ name }) => name);
    },
    lostWithout: (nodes) => lostWithout(manager, nodes),
  });
}
