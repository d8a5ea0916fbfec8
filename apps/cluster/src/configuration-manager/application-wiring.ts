/** Constructs the subjects that concern the application: its versions, effects, stored data and repairs. */
import type { Alerts } from "./alerts/delivery/alerts.ts";
import { Conflicts } from "./application/conflicts/conflicts.ts";
import { objectsOf } from "./application/history/value-pages.ts";
import { ApplicationVersions } from "./application/versions/application-versions.ts";
import type { Base } from "./base-wiring.ts";
import { effectsOf } from "./effects/effects-of.ts";
import { repairsOf } from "./repairs-wiring.ts";
import type { Replication } from "./replication-wiring.ts";
import { StoredData } from "./stored-data.ts";

export type Application = ReturnType<typeof applicationOf>;

/** What sections that are constructed later know. */
interface Later {
  readonly isServing: () => boolean;
  readonly needsTwoPersons: () => boolean;
}

export function applicationOf(base: Base, replication: Replication, { senders }: Alerts, later: Later) {
  const { server, cluster, database, memory, feed, incidents, jobs, registry, membership, regulator, state } = base;
  const applications: ApplicationVersions = new ApplicationVersions({
    cluster,
    database,
    memory,
    feed,
    jobs,
    registry,
    membership,
    regulator,
    state,
    folder: server.layout.applications,
    history: () => storedData.history,
    objects: (type) => objectsOf(type, storedData.history),
    request: (order) => effects.requests.request(order),
  });
  const restoredAt = memory.value.restores?.at(-1);
  const effects = effectsOf({ server, cluster, regulator, registry, incidents, senders, applications }, restoredAt);
  const removed = () => repairs.removedBy();
  const storedData: StoredData = new StoredData(base, replication, {
    applications,
    effects,
    removed,
    isServing: later.isServing,
  });
  const repairs = repairsOf(base, { applications, effects, storedData }, later.needsTwoPersons);
  return {
    applications,
    effects,
    storedData,
    repairs,
    conflicts: new Conflicts({ database, incidents, applications }),
  };
}
