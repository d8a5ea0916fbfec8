/** The state replica's process. It connects the replica to its links, and has it fetch the history that it lacks. */
import type { SendEffect } from "@redoubt/protocol";
import type { ServerName, ToStateReplica } from "@redoubt/shared";
import { createApplicationPort } from "../applications/application-port.ts";
import type { LoadedApplication } from "../applications/load-application.ts";
import type { ServerEnvironment } from "../env.ts";
import { reportAdmission } from "../server-base/admission-report.ts";
import { openComponent } from "../server-base/component.ts";
import { HistoryGathering } from "./joining/history-gathering.ts";
import { openReplica } from "./open-replica.ts";

const EXIT_CODE = 74;

/** Seams between core and links; the honest replica passes everything through unchanged. */
export interface StateReplicaSeams {
  readonly sent: (effect: SendEffect) => readonly SendEffect["message"][];
}

const honest: StateReplicaSeams = { sent: ({ message }) => [message] };

export async function runStateReplica(
  environment: ServerEnvironment,
  seams: StateReplicaSeams = honest,
): Promise<void> {
  const basis = openComponent(environment);
  const { server, applications, hasher } = basis;
  const send = (effect: SendEffect): void => {
    for (const message of seams.sent(effect)) server.send(effect.to, message);
  };
  let replica = await openReplica(basis, send);
  let masters: readonly ServerName[] = basis.settings.masters;
  const load = (loaded: LoadedApplication): void =>
    replica.driver.input({ kind: "loaded", application: createApplicationPort(loaded, hasher) });
  /** To its peers this is a restart, except that messages wait in the links. */
  const whileClosed = async (work: () => Promise<void>): Promise<void> => {
    server.holdBack(true, "closed");
    try {
      await replica.close();
      await work();
    } finally {
      replica = await openReplica(basis, send).catch((error: Error) => {
        server.log.fatal({ error: error.message }, "the journal could not be opened again");
        process.exit(EXIT_CODE);
      });
      applications.all.forEach(load);
      replica.driver.input({ kind: "masters", masters });
      server.holdBack(false, "closed");
      server.healthChanged();
    }
  };
  const gathering = new HistoryGathering({ basis, replica: () => replica, masters: () => masters, whileClosed });
  server.onStop(() => gathering.close());
  applications.onLoaded(load);
  server.onServersOf("state-master", (names) => {
    masters = names;
    replica.driver.input({ kind: "masters", masters });
    gathering.tell({ kind: "masters", masters });
  });
  await server.open({
    onMessage(from, message, frame) {
      gathering.received(from.component, from.server, message, frame);
      replica.driver.input({ kind: "message", from, message: message as ToStateReplica });
    },
  });
  reportAdmission(server, () => replica.core.transfer.state === "member");
  server.reportHealth(() => {
    const health = replica.health();
    return { ...health, counters: { ...health.counters, ...gathering.counters() } };
  });
}
