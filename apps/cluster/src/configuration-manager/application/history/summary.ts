/** What every role may see of a change. */
import { isIndexObject } from "@redoubt/application/internal";
import { erasedAtOf } from "@redoubt/shared";
import type { HistoryChange } from "./stream-types.ts";
import type { ChangeSummary } from "./types.ts";

const OBJECTS_LISTED = 20;

export const isOwnObject = (object: string): boolean => !isIndexObject(object);

export function erasureOf(text: string | null): { erasedAt?: string } {
  const at = erasedAtOf(text);
  return at === undefined ? {} : { erasedAt: new Date(at).toISOString() };
}

export function summaryOf(change: HistoryChange): ChangeSummary {
  const { position, requestId, now, operation, principal, executionServer, epoch, applicationVersion } = change;
  const objects = change.writes.map(({ object }) => object).filter(isOwnObject);
  const { status } = (JSON.parse(change.reply) ?? {}) as { status?: unknown };
  return {
    position,
    requestId,
    at: new Date(now).toISOString(),
    operation,
    principal,
    executionServer,
    epoch,
    applicationVersion,
    status: typeof status === "number" ? status : null,
    ...erasureOf(change.reply),
    objects: objects.slice(0, OBJECTS_LISTED),
    objectCount: objects.length,
  };
}
