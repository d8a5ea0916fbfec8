/** Routes the protocol messages of servers to the manager's parts. */
import type { ToConfigurationManager } from "@redoubt/shared";
import type { ServerProcessHandlers } from "../runtime/server-process.ts";
import type { Application } from "./application-wiring.ts";
import type { Base } from "./base-wiring.ts";
import type { Overview } from "./overview-wiring.ts";
import type { Replication } from "./replication-wiring.ts";
import type { Security } from "./security-wiring.ts";

export function serverMessagesOf(
  { server, regulator, state, erasure, traffic }: Base,
  { holders }: Replication,
  { applications, storedData }: Application,
  { signatures }: Security,
  { facts, history, storage, marks }: Overview,
): ServerProcessHandlers["onMessage"] {
  return (from, message) => {
    const received = message as ToConfigurationManager;
    switch (received.kind) {
      case "regulatorFacts":
        // A deposed primary may not know it yet, and its events could get processes killed.
        if (from.server !== regulator.name) return;
        facts.take(received.facts, received.oldest);
        if (received.facts.some(({ fact }) => fact.kind === "epochOpened")) void holders.refresh();
        return;
      case "logPage":
        traffic.takeLogs(received.counts);
        regulator.queries.pages.answer(received.query, received);
        return;
      case "regulatorAnswer":
        regulator.queries.answers.answer(received.query, received);
        return;
      case "replayResult":
        regulator.replays.answer(received.query, received.outcome);
        return;
      case "signatureAnswer":
        signatures.take(received);
        return;
      case "applicationStatus":
        applications.take(received);
        return;
      case "traffic":
        traffic.take(received.counters);
        history.takeTraffic(from.server, received.counters);
        return;
      case "metadata":
        state.takeMetadata(received);
        return;
      case "objectDescription":
        state.takeDescription(received);
        return;
      case "changesDescription":
        state.takeChanges(received);
        return;
      case "indexAudited":
        state.audits.answer(received.query, received);
        return;
      case "historyRecords":
        state.history.answer(received.query, received.history);
        return;
      case "storageEvents":
        storage.take(received.server, received.events);
        marks.take(received.server, received.events);
        return;
      case "retentionStatus":
        storedData.retention.mover.take(received);
        return;
      case "erasureStatus":
        erasure.take(received);
        return;
      case "stream":
        return;
      default:
        server.log.warn({ from: from.server }, "ignoring an unexpected message");
    }
  };
}
