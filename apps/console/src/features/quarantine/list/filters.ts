/** The list's filters, kept in the URL so that a link shows what its sender saw. Unknown values are dropped, never an error. Pure. */
import { findings, quarantineReasons, quarantineStates, undecidedStates } from "@redoubt/shared";
import { createSerializer, type inferParserType, parseAsStringLiteral } from "nuqs/server";
import { urlChoice, urlText } from "../../../ui/forms/url-state.ts";
import { rowsLoaded } from "./queue.ts";

export const groupings = ["request", "cause", "signature", "payload"] as const;
const groupsMax = 300;

/** Those that a request's own fields must equal. */
const fieldParsers = {
  finding: urlChoice(findings),
  reason: urlChoice(quarantineReasons),
  operation: urlText(),
  /** Set by the link that opens a group. */
  check: urlText(2_000),
  client: urlText(),
  host: urlText(),
};
const fields = Object.keys(fieldParsers) as (keyof typeof fieldParsers)[];

export const filterParsers = {
  by: parseAsStringLiteral(groupings).withDefault("request"),
  /** "open" stands for everything undecided. */
  state: parseAsStringLiteral(["open", "all", ...quarantineStates]).withDefault("open"),
  ...fieldParsers,
};

export type Filters = inferParserType<typeof filterParsers>;

/** The query part for these filters, without the defaults. */
export const writeFilters = createSerializer(filterParsers);

export const matchesFilters = (filters: Filters, request: Record<(typeof fields)[number], string>): boolean =>
  fields.every((name) => filters[name] === "" || filters[name] === request[name]);

/** @param offset of the rows to load, if they are not grouped */
export function listInput(filters: Filters, offset = 0) {
  const { by, finding, state, reason, operation, check, client, host } = filters;
  return {
    ...(by === "request" ? { limit: rowsLoaded, offset } : { limit: groupsMax }),
    by,
    ...(finding === "" ? {} : { finding }),
    ...(state === "all" ? {} : { states: state === "open" ? [...undecidedStates] : [state] }),
    ...(reason === "" ? {} : { reasons: [reason] }),
    ...(operation === "" ? {} : { operation }),
    ...(check === "" ? {} : { check }),
    ...(client === "" ? {} : { client }),
    ...(host === "" ? {} : { host }),
  };
}
