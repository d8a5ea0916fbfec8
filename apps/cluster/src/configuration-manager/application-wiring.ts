/** Constructs the subjects that concern the application: its versions, effects, stored data and repairs. */

import { join } from "node:path";
import { StoredData } from "@redoubt/application/internal";
import { inert } from "@redoubt/shared";
import { tryOr } from "../adapters/try-or.ts";
import { keyDeriver, readUserKeys } from "../traffic-regulator/end-users/user-keys.ts";
import type { Alerts } from "./alerts/delivery/alerts.ts";
import { Conflicts } from "./application/conflicts/conflicts.ts";
import { objectsOf } from "./application/history/value-pages.ts";
import type { Version } from "./application/repairs/planning/reexecution.ts";
import { RepairStore } from "./application/repairs/repair-store.ts";
import { Repairs } from "./application/repairs/repairs.ts";
import { ApplicationVersions } from "./application/versions/application-versions.ts";
import { currentValues, Upgrader } from "./application/versions/current-values.ts";
import type { Base } from "./base-wiring.ts";
import { Effects } from "./effects/effects.ts";
import { refusedWebhooksOf } from "./effects/refused-webhooks.ts";
import type { Replication } from "./replication-wiring.ts";
import { type StoredDataSubjects, storedDataOf } from "./stored-data.ts";

export type Application = ReturnType<typeof applicationOf>;

/** What sections that are constructed later know. */
interface Later {
  readonly isServing: () => boolean;
  readonly needsTwoPersons: () => boolean;
}

export function applicationOf(base: Base, replication: Replication, alerts: Alerts, later: Later) {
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
  const effects = effectsOf(base, alerts, applications);
  const removed = () => repairs.removedBy();
  const { isServing, needsTwoPersons } = later;
  const store = new RepairStore(database);
  const copies = { repairs: store, mailbox: alerts.senders.mail.mailbox };
  const storedData = storedDataOf(base, replication, { applications, effects, removed, isServing, ...copies });
  const repairs: Repairs = repairsOf(base, applications, effects, storedData, store, needsTwoPersons);
  const conflicts = new Conflicts({ database, incidents, applications });
  return { applications, effects, storedData, repairs, conflicts };
}

function repairsOf(
  base: Base,
  applications: ApplicationVersions,
  effects: Effects,
  storedData: StoredDataSubjects,
  store: RepairStore,
  needsTwoPersons: () => boolean,
): Repairs {
  const { server, jobs, incidents, regulator, staff } = base;
  const { history } = storedData;
  const versions = new Map<string, Version>();
  const load = (hash: string): Version => {
    const contract = applications.contractOf(hash);
    const version = versions.get(hash) ?? { hash, contract, data: new StoredData(contract) };
    versions.set(hash, version);
    return version;
  };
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

const effectsOf = (
  { server, cluster, memory, incidents, regulator, registry }: Base,
  { senders }: Alerts,
  applications: ApplicationVersions,
): Effects =>
  new Effects({
    secretsFolder: server.layout.secrets,
    restoredAt: memory.value.restores?.at(-1),
    incidents,
    sendMail: (message, from, mask) => senders.mail.send(message, "effect", from, mask),
    pacer: senders.pacer,
    codeMails: {
      readKeys: () => readUserKeys(server.layout.userKey),
      print: cluster.development
        ? ({ to, subject, text }) =>
            server.log.info(
              { operation: "mail", text: inert(`To: ${to}\nSubject: ${subject}\n${text}`) },
              "application output",
            )
        : undefined,
    },
    send: (message) => server.send(regulator.name, message),
    sendSecrets: (to, message) => server.send(to, message),
    refused: () => refusedWebhooksOf(registry),
    versions: () => applications.deployed,
    contractOf: (version) => applications.contractOf(version),
  });
