/** What the history and repair commands share. */
import { parseDuration } from "@redoubt/shared";
import type { Command } from "commander";
import { readEndTime, readTime } from "../../arguments/times.ts";
import { duration, wholeNumber } from "../shared-options.ts";

/** A time, or a duration before now. */
export const readSince = (text: string): string =>
  parseDuration(text) ? new Date(Date.now() - duration(text)).toISOString() : readTime(text);

type TextFilter = "client" | "user" | "operation" | "server" | "appVersion" | "object" | "request" | "since" | "until";
export type FilterOptions = Readonly<Partial<Record<TextFilter, string>>> & { readonly epoch?: number };

export const withFilterOptions = (command: Command): Command =>
  command
    .option("--client <name>", "only this client's")
    .option("--user <id>", "only this end user's")
    .option("--operation <name>", "only those of this operation")
    .option("--server <name>", "only those of this execution server")
    .option("--epoch <n>", "only those of this epoch, which has one execution server process", wholeNumber(1))
    .option("--app-version <hash>", "only those of this application version")
    .option("--object <name>", "only those that wrote this object, or with type/ any object of the type")
    .option("--request <id>", "only that of this request")
    .option("--since <time>", "admitted from this time on, or this long ago, such as 2h", readSince)
    .option("--until <time>", "admitted up to this time", readEndTime);

export function filterOf(options: FilterOptions) {
  const { client, user, operation, epoch, object, since, until } = options;
  const { server: executionServer, appVersion: applicationVersion, request: requestId } = options;
  return { client, user, operation, executionServer, epoch, applicationVersion, object, requestId, since, until };
}

const OBJECTS_SHOWN = 3;

export function objectsOf({ objects, objectCount }: { objects: readonly string[]; objectCount: number }): string {
  const more = objectCount > OBJECTS_SHOWN ? ` and ${objectCount - OBJECTS_SHOWN} more` : "";
  return objects.slice(0, OBJECTS_SHOWN).join(", ") + more || "–";
}
