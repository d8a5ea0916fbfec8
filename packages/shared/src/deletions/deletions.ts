/** Which changes can start or end an object's wait for erasure (docs/operate/erasure.md). */
import type { ChangeRecord } from "../change.ts";
import { isAbsent } from "../encoding/stored-value.ts";
import { REPAIR_OPERATION } from "../identity/system-principals.ts";

/** A deletion with the longest prefix for its schema version. */
const DELETION_LENGTH_MAX = "999999:null".length;

/**
 * A replica asks this of every change, so it needs no contract and errs towards true. The account of an identity
 * provider's user is deleted by writing a credential.
 */
export function mayAffectErasure({ ticket, writes }: ChangeRecord): boolean {
  for (const { object, bytes } of writes) {
    if (object.startsWith("$credential/oidc~")) return true;
    if (bytes.length > DELETION_LENGTH_MAX || !isAbsent(bytes)) continue;
    if (!object.startsWith("$") || object.startsWith("$credential/")) return true;
  }
  return ticket.body.operation === REPAIR_OPERATION;
}
