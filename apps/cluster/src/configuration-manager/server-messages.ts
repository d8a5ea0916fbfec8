/** Routes the protocol messages of servers to the manager's parts. */
import type { AnyMessage, ServerName, ToConfigurationManager } from "@redoubt/shared";
import type { BaseParts } from "./links/base-parts.ts";
import type { ApplicationVersions } from "./application/versions/application-versions.ts";
import type { FactIntake } from "./quarantine/intake/facts.ts";
import type { HealthHistory } from "./overview/health/health-history.ts";
import type { LeaseHolders } from "./links/lease-holders.ts";
import type { StorageMarks } from "./overview/health/storage-marks.ts";
import type { Signatures } from "./quarantine/signatures/signatures.ts";
import type { StorageEvents } from "./overview/health/storage-events.ts";
import type { StoredData } from "./stored-data.ts";
import type { TrafficView } from "./overview/health/traffic.ts";

interface Parts extends BaseParts<"server" | "regulator" | "state"> {
  readonly applications: ApplicationVersions;
  readonly facts: FactIntake;
  readonly history: HealthHistory;
  readonly holders: LeaseHolders;
  readonly marks: StorageMarks;
  readonly signatures: Signatures;
  readonly storage: StorageEvents;
  readonly storedData: StoredData;
  readonly traffic: TrafficView;
}

export function takeServerMessage(manager: Parts, from: { readonly server: ServerName }, message: AnyMessage): void {
  const received = message as ToConfigurationManager;
  switch (received.kind) {
    case "regulatorFacts":
      // A deposed primary may not know it yet, and its events could get processes killed.
      if (from.server !== manager.regulator.name) return;
      manager.facts.take(received.facts, received.oldest);
      if (received.facts.some(({ fact }) => fact.kind === "epochOpened")) void manager.holders.refresh();
      return;
    case "logPage":
      manager.traffic.takeLogs(received.counts);
      manager.regulator.queries.pages.answer(received.query, received);
      return;
    case "regulatorAnswer":
      manager.regulator.queries.answers.answer(received.query, received);
      return;
    case "replayResult":
      manager.regulator.replays.answer(received.query, received.outcome);
      return;
    case "signatureAnswer":
      manager.signatures.take(received);
      return;
    case "applicationStatus":
      manager.applications.take(received);
      return;
    case "traffic":
      manager.traffic.take(received.counters);
      manager.history.takeTraffic(from.server, received.counters);
      return;
    case "metadata":
      manager.state.takeMetadata(received);
      return;
    case "objectDescription":
      manager.state.takeDescription(received);
      return;
    case "changesDescription":
      manager.state.takeChanges(received);
      return;
    case "historyRecords":
      manager.state.history.answer(received.query, received.history);
      return;
    case "storageEvents":
      manager.storage.take(received.server, received.events);
      manager.marks.take(received.server, received.events);
      return;
    case "retentionStatus":
      manager.storedData.retention.mover.take(received);
      return;
    case "stream":
      return;
    default:
      manager.server.log.warn({ from: from.server }, "ignoring an unexpected message");
  }
}
