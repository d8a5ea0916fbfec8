/** Refuses orders to apply or approve a repair. */
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { RepairRecord } from "./repair-store.ts";

export const isOpen = ({ state }: RepairRecord): boolean => state === "planned" || state === "awaiting-approval";

/** @param revision of the plan that was reviewed */
export function checkApplicable(record: RepairRecord, revision: number | undefined): void {
  const { id } = record;
  if (!isOpen(record))
    throw new AdministrationError("conflict", `Repair ${id} is ${record.state}, so it cannot be applied.`, "id");
  if (revision !== undefined && revision !== record.revision)
    throw new AdministrationError("conflict", "The plan has changed since it was shown. Review it again.", "revision");
  if (record.counts.conflicts > 0 && !record.dropConflicts)
    throw new AdministrationError(
      "refused",
      `${record.counts.conflicts} of the re-executed requests fail. Plan the repair again and drop its conflicts, or deploy a version that can run them.`,
    );
}

/** @param requested as it was when the approval arrived */
export function checkApprovable(record: RepairRecord, requested: RepairRecord["requested"], actor: Actor): void {
  const { id } = record;
  if (record.state !== "awaiting-approval")
    throw new AdministrationError(
      "conflict",
      `Repair ${id} is ${record.state}; no administrator is asking to apply it.`,
      "id",
    );
  if (record.requested !== requested)
    throw new AdministrationError("conflict", `Repair ${id} was asked for again just now. Review it again.`, "id");
  if (requested?.by === actor.name)
    throw new AdministrationError("refused", "You asked for this repair yourself; another person must approve it.");
}
