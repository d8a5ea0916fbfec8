/** Routes the protocol messages of servers to the manager's parts. */
import type { AnyMessage, ServerName, ToConfigurationManager } from "@redoubt/shared";
import type { Manager } from "./manager.ts";

export function takeServerMessage(manager: Manager, from: { readonly server: ServerName }, message: AnyMessage): void {
  const received = message as ToConfigurationManager;
  switch (received.kind) {
    case "regulatorFacts":
      // A deposed primary may not know it yet, and its events could get processes killed.
      if (from.server !== manager.regulator.name) return;
      manager.facts.take(received.facts);
      if (received.facts.some(({ fact }) => fact.kind === "epochOpened")) void manager.holders.refresh();
      return;
    case "logPage":
      manager.traffic.takeLogs(received.counts);
      manager.regulator.takeLogPage(received);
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
