/** Connects repairs to the rest of the manager. */
import { join } from "node:path";
import { StoredData } from "@redoubt/application/internal";
import { tryOr } from "../adapters/try-or.ts";
import { keyDeriver, readUserKeys } from "../traffic-regulator/end-users/user-keys.ts";
import type { Version } from "./application/repairs/planning/reexecution.ts";
import { RepairStore } from "./application/repairs/repair-store.ts";
import { Repairs } from "./application/repairs/repairs.ts";
import type { ApplicationVersions } from "./application/versions/application-versions.ts";
import { currentValues, Upgrader } from "./application/versions/current-values.ts";
import type { Effects } from "./effects/effects.ts";
import type { StoredData as Subjects } from "./stored-data.ts";
import type { Base } from "./base-wiring.ts";

const ERASE_MS = 10_000;

interface Parts {
  readonly applications: ApplicationVersions;
  readonly effects: Effects;
  readonly storedData: Pick<Subjects, "history" | "retention" | "checks">;
}

export function repairsOf(
  base: Base,
  { applications, effects, storedData }: Parts,
  needsTwoPersons: () => boolean,
): Repairs {
  const { server, database, jobs, incidents, regulator, staff } = base;
  const { history } = storedData;
  const versions = new Map<string, Version>();
  const load = (hash: string): Version => {
    const contract = applications.contractOf(hash);
    const version = versions.get(hash) ?? { hash, contract, data: new StoredData(contract) };
    versions.set(hash, version);
    return version;
  };
  const store = new RepairStore(database);
  server.regularly(() => {
    const at = storedData.retention.horizon?.at;
    // It is tried again in the next round.
    if (at !== undefined) store.eraseBefore(at).catch(() => undefined);
  }, ERASE_MS);
  return new Repairs({
    store,
    jobs,
    log: server.log,
    incidents,
    history,
    regulator,
    applications,
    request: effects.requests.request,
    failedOf: (check) => storedData.checks.failedOf(check),
    currentVersion: () => load(applications.current),
    needsTwoPersons,
    checkAsker: (name) => staff.checkAsker(name, "repair.apply"),
    pauseEffects: () => effects.pause(),
    ports: {
      valuesAt: (objects, cursor) => history.valuesAt(objects, cursor),
      replay: (request) => regulator.replay(request),
      upgrade: (hash, type, stored) => currentValues(join(server.layout.applications, hash), type, stored),
      violation({ hash, contract }, type, stored) {
        const upgrader = new Upgrader(join(server.layout.applications, hash));
        return upgrader.violation(contract, type, stored).finally(() => upgrader.close());
      },
      versionOf: (hash) => tryOr(() => load(hash), undefined),
      deriveKey: keyDeriver(() => readUserKeys(server.layout.userKey)),
    },
  });
}
