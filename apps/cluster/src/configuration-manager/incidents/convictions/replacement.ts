/** The stages of replacing one convicted server. Every step can be repeated, by this manager or by the next. */
import { nameText } from "@redoubt/protocol";
import { BY_DRILL } from "../../../isolation/archives.ts";
import type { PlacementAnswer } from "../../links/state-link.ts";
import { newArchiveId } from "../isolation/isolation.ts";
import type { ConvictionRecord } from "../../storage/conviction-records.ts";
import type { ConvictionParts } from "./parts.ts";

export type Progress = Pick<ConvictionRecord, "state" | "detail">;

/** Only a proof justifies deleting data: a correct replica that loses its journal counts as a fault until it has caught up. */
export const needsRebuild = ({ component, isProved }: ConvictionRecord): boolean =>
  component === "state-replica" && isProved;

export const ISOLATING: Progress = { state: "isolating", detail: "its process is being frozen and archived" };

/** Isolates the process once its agent knows that the journal is to be emptied. Continues when that process is gone. */
export function isolate(parts: ConvictionParts, record: ConvictionRecord): Progress {
  const { registry, membership, isolation, memory } = parts;
  const { id, server, act, isDrill, requestedBy } = record;
  membership.orderRebuild(server, needsRebuild(record) ? id : undefined);
  const report = registry.server(server)?.report;
  if (report === undefined) return ISOLATING;
  const hasEnded = record.isolated !== undefined && record.isolated.incarnation !== report.incarnation;
  if (hasEnded || report.rebuilt === id) return rejoining(record);
  if (report.state !== "running") return ISOLATING;
  if (record.isolated === undefined) {
    const agent = registry.node(membership.nodeOf(server));
    if ((agent?.membershipVersion ?? 0) < membership.version) return ISOLATING;
    record.isolated = { incarnation: report.incarnation, archiveId: newArchiveId(server) };
    memory.write();
  }
  const { incarnation, archiveId } = record.isolated;
  const by = isDrill ? BY_DRILL : (requestedBy ?? "automatic replacement");
  isolation.capture(server, incarnation, { archiveId, reason: nameText(`convicted: ${act}`), by });
  return ISOLATING;
}

const rejoining = (record: ConvictionRecord): Progress => ({
  state: "rejoining",
  detail: needsRebuild(record)
    ? "a clean process is copying all data from the other replicas"
    : "a clean process is starting",
});

/** The replacement is complete when the new process is up, and the masters count a replica as a member again. */
export function rejoin(
  parts: ConvictionParts,
  record: ConvictionRecord,
  groups: PlacementAnswer | undefined,
): Progress {
  const { id, server, component, journal, isolated } = record;
  const view = parts.registry.server(server);
  const isRebuild = needsRebuild(record);
  if (isRebuild && view?.report?.state === "running" && view.report.rebuilt !== id) {
    const node = parts.membership.nodeOf(server);
    const detail = `its journal could not be emptied; see the log of ${node}, then run redoubt server conviction replace ${server}`;
    return { state: "rejoining", detail };
  }
  if (view?.state !== "up" || view.health?.incarnation !== view.report?.incarnation) return rejoining(record);
  const opened = groups?.filter(({ epoch }) => epoch > 0) ?? [];
  // For a moment, the masters still list a rebuilt replica under its old journal.
  const isMember = ({ members, journals, epoch, settledEpoch }: PlacementAnswer[number]): boolean =>
    members.includes(server) &&
    settledEpoch >= epoch &&
    (!isRebuild || (journals?.[server] !== undefined && journals[server] !== journal));
  if (component === "state-replica" && (opened.length === 0 || !opened.every(isMember))) return rejoining(record);
  const done = isRebuild ? "rebuilt from the other replicas and readmitted" : "replaced by a clean process";
  const isArchived = isolated !== undefined && parts.isolation.hasArchive(isolated.archiveId);
  const evidence = isArchived ? `the evidence is in the archive ${isolated.archiveId}` : "no archive could be made";
  return { state: "replaced", detail: `${done}; ${evidence}` };
}
