/** The state replica's process. It connects the replica to its links, and has it fetch the history that it lacks. */
import type { SendEffect } from "@redoubt/protocol";
import type { ServerName, ToStateReplica } from "@redoubt/shared";
import { createApplicationPort } from "../applications/application-port.ts";
import type { LoadedApplication } from "../applications/load-application.ts";
import type { ServerEnvironment } from "../env.ts";
import { reportAdmission } from "../server-base/admission-report.ts";
import { openComponent } from "../server-base/component.ts";
import { finishSwitch, removeReplaced } from "./joining/gathered-journal.ts";
import { HistoryGathering } from "./joining/history-gathering.ts";
import { type OpenReplica, openReplica } from "./open-replica.ts";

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
  const journalFolder = server.layout.journal(environment.node, environment.server);
  const open = (folder: string): Promise<OpenReplica> => openReplica(basis, folder, send);
  const start = async (successor?: OpenReplica): Promise<OpenReplica> => {
    if (!successor) finishSwitch(journalFolder);
    const opened = successor ?? (await open(journalFolder));
    server.log.info(await opened.driver.start(), "journal replayed");
    removeReplaced(journalFolder).catch(({ message: error }) => server.log.warn({ error }, "old files were left"));
    return opened;
  };
  let replica = await start();
  let masters: readonly ServerName[] = basis.settings.masters;
  const load = (loaded: LoadedApplication): void =>
    replica.driver.input({ kind: "loaded", application: createApplicationPort(loaded, hasher) });
  const serve = async (successor?: OpenReplica): Promise<void> => {
    replica = await start(successor).catch((error: Error) => {
      server.log.fatal({ error: error.message }, "the journal could not be opened again");
      process.exit(EXIT_CODE);
    });
    applications.all.forEach(load);
    replica.driver.input({ kind: "masters", masters });
    server.healthChanged();
  };
  const gathering = new HistoryGathering({
    basis,
    journalFolder,
    replica: () => replica,
    masters: () => masters,
    load: open,
    serve,
    holdMessages: (isHeld) => server.holdBack(isHeld, "closed"),
  });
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
      replica.indexes.received(message);
      replica.driver.input({ kind: "message", from, message: message as ToStateReplica });
    },
  });
  reportAdmission(server, () => replica.core.transfer.state === "member");
  server.reportHealth(() => {
    const health = replica.health();
    return { ...health, counters: { ...health.counters, ...gathering.counters() } };
  });
}
