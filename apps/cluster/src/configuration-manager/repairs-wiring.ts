/** Connects repairs to the rest of the manager. */
import { join } from "node:path";
import { StoredData } from "@redoubt/application/internal";
import { tryOr } from "../adapters/try-or.ts";
import { keyDeriver, readUserKeys } from "../traffic-regulator/end-users/user-keys.ts";
import type { Staff } from "./access/staff/staff.ts";
import type { Version } from "./application/repairs/planning/reexecution.ts";
import { RepairStore } from "./application/repairs/repair-store.ts";
import { Repairs } from "./application/repairs/repairs.ts";
import type { ApplicationVersions } from "./application/versions/application-versions.ts";
import { currentValues, Upgrader } from "./application/versions/current-values.ts";
import type { JobRunner } from "./cluster/jobs/runner.ts";
import type { Effects } from "./effects/effects.ts";
import type { Incidents } from "./incidents/records/incidents.ts";
import type { BaseParts } from "./links/base-parts.ts";
import type { Quarantine } from "./quarantine/review/quarantine.ts";
import type { StoredData as Subjects } from "./stored-data.ts";

const ERASE_MS = 10_000;

interface Parts extends BaseParts<"server" | "database" | "regulator"> {
  readonly jobs: JobRunner;
  readonly staff: Staff;
  readonly applications: ApplicationVersions;
  readonly effects: Effects;
  readonly incidents: Incidents;
  readonly quarantine: Quarantine;
  readonly storedData: Pick<Subjects, "history" | "retention" | "checks">;
}

export function repairsOf(manager: Parts): Repairs {
  const { applications, regulator, effects, storedData } = manager;
  const { history } = storedData;
  const versions = new Map<string, Version>();
  const load = (hash: string): Version => {
    const contract = applications.contractOf(hash);
    const version = versions.get(hash) ?? { hash, contract, data: new StoredData(contract) };
    versions.set(hash, version);
    return version;
  };
  const store = new RepairStore(manager.database);
  manager.server.regularly(() => {
    const at = storedData.retention.horizon?.at;
    // It is tried again in the next round.
    if (at !== undefined) store.eraseBefore(at).catch(() => undefined);
  }, ERASE_MS);
  return new Repairs({
    store,
    jobs: manager.jobs,
    log: manager.server.log,
    incidents: manager.incidents,
    history,
    regulator,
    applications,
    request: effects.requests.request,
    failedOf: (check) => storedData.checks.failedOf(check),
    currentVersion: () => load(applications.current),
    needsTwoPersons: () => manager.quarantine.twoPersonRule.reasons.length > 0,
    checkAsker: (name) => manager.staff.checkAsker(name, "repair.apply"),
    pauseEffects: () => effects.pause(),
    ports: {
      valuesAt: (objects, cursor) => history.valuesAt(objects, cursor),
      replay: (request) => regulator.replay(request),
      upgrade: (hash, type, stored) => currentValues(join(manager.server.layout.applications, hash), type, stored),
      violation({ hash, contract }, type, stored) {
        const upgrader = new Upgrader(join(manager.server.layout.applications, hash));
        return upgrader.violation(contract, type, stored).finally(() => upgrader.close());
      },
      versionOf: (hash) => tryOr(() => load(hash), undefined),
      deriveKey: keyDeriver(() => readUserKeys(manager.server.layout.userKey)),
    },
  });
}
