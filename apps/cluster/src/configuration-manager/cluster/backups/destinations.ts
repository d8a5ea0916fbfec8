/**
 * A backup holds every secret, so only the host decides where one may go and which key protects it. The console chooses
 * among those destinations: the ones that the host has allowed, and that of the present schedule.
 */
import { isUrl, type S3Access } from "@redoubt/shared";
import type { BackupDestination, BackupSchedule, BackupState } from "../../../archive/backup-records.ts";
import { storeAccess, storedAccess } from "../../../archive/bucket-access.ts";
import { fileError } from "../../../archive/file-errors.ts";
import { RefusedError } from "../../../runtime/command-errors.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import { prepareTarget } from "./targets.ts";

/** Folders that the host allows for backups. @limit Administration */
const BACKUP_DESTINATIONS_MAX = 20;

type Chosen = Pick<BackupState, "schedule" | "destinations">;

export function destinationsOf({ schedule, destinations }: Chosen): BackupDestination[] {
  if (schedule === null || destinations.some(({ folder }) => folder === schedule.folder)) return destinations;
  const { folder, keyFile, allowUnencrypted } = schedule;
  return [{ folder, keyFile, ...(allowUnencrypted && { allowUnencrypted }) }, ...destinations];
}

const refusal = (text: string, field?: string) => new AdministrationError("refused", text, field);

async function writing(path: string, work: () => Promise<void>): Promise<void> {
  await work().catch((thrown: unknown) => {
    const error = fileError(thrown, "write", path);
    throw error instanceof RefusedError ? refusal(error.message) : error;
  });
}

/** Checks that the actor may set the schedule and that it can be written. Resolves with the destinations from then on. */
export async function admitSchedule(
  data: string,
  state: Chosen,
  schedule: BackupSchedule | null,
  { via }: Actor,
  s3: S3Access | undefined,
): Promise<BackupDestination[]> {
  if (via === "token")
    throw refusal("Set the backup schedule in the console, or on the cluster's machine without an API token.");
  if (via === "local") {
    await writing(schedule?.folder ?? data, async () => {
      if (schedule !== null) await prepareTarget(data, schedule, s3);
      storeAccess(data, schedule && isUrl(schedule.folder) ? s3 : undefined);
    });
    // The credentials of an earlier bucket are gone.
    return state.destinations.filter(({ folder }) => !isUrl(folder) && folder !== schedule?.folder);
  }
  const allowed = destinationsOf(state);
  if (schedule === null) return allowed;
  const isSame = ({ folder, keyFile, allowUnencrypted = false }: BackupDestination): boolean =>
    folder === schedule.folder && keyFile === schedule.keyFile && allowUnencrypted === !!schedule.allowUnencrypted;
  if (s3 !== undefined || !allowed.some(isSame))
    throw refusal("The host does not allow this destination. Run redoubt backup allow on a manager's host.", "folder");
  await writing(schedule.folder, async () =>
    prepareTarget(data, schedule, isUrl(schedule.folder) ? storedAccess(data) : undefined),
  );
  return allowed;
}

/** Resolves with the destinations after the host has allowed this one, or withdrawn it. */
export async function allowDestination(
  data: string,
  state: Chosen,
  { isAllowed, ...destination }: BackupDestination & { isAllowed: boolean },
  { via }: Actor,
): Promise<BackupDestination[]> {
  const { folder } = destination;
  if (via !== "local") throw refusal("Allow a destination on the cluster's machine, without an API token.");
  if (isAllowed && isUrl(folder))
    throw refusal("A bucket is allowed by scheduling backups to it with redoubt backup schedule.", "folder");
  if (isAllowed) await writing(folder, () => prepareTarget(data, destination));
  const others = state.destinations.filter((each) => each.folder !== folder);
  if (isAllowed && others.length >= BACKUP_DESTINATIONS_MAX)
    throw refusal(`${BACKUP_DESTINATIONS_MAX} destinations are allowed already; withdraw one first.`);
  if (isAllowed) return [...others, destination];
  if (folder === state.schedule?.folder)
    throw refusal("The schedule uses this destination; change it first.", "folder");
  if (others.length === state.destinations.length)
    throw new AdministrationError("not-found", `${folder} is not an allowed destination.`, "folder");
  if (isUrl(folder) && !isUrl(state.schedule?.folder ?? "")) storeAccess(data, undefined);
  return others;
}
