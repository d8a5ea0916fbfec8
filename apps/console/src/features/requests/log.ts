/** Which requests are listed: kept in the URL. Invalid values are dropped, never an error. Pure. */
import { STATUS_FILTER } from "@redoubt/shared";
import { createParser, createSerializer, type inferParserType, parseAsStringLiteral } from "nuqs/server";
import { urlPeriod } from "../../ui/chart/period.ts";
import { urlMatch, urlText } from "../../ui/forms/url-state.ts";

export const logs = [
  { log: "all", title: "All" },
  { log: "L2", title: "Verified" },
  { log: "L3", title: "Pending" },
  { log: "L1", title: "Quarantined or invalid" },
] as const;

const requestsShown = 100;

export const isMilliseconds = (text: string): boolean => /^\d{1,9}$/.test(text);

/** An empty text or a zero is no filter. */
export const logParsers = {
  log: parseAsStringLiteral(logs.map(({ log }) => log)).withDefault("all"),
  /** Includes the cluster's own requests, such as those that create the first objects. */
  internal: createParser({ parse: (text) => text === "shown", serialize: () => "shown" }).withDefault(false),
  client: urlText(),
  operation: urlText(),
  status: urlMatch(STATUS_FILTER),
  slower: createParser({
    parse: (text) => (isMilliseconds(text) ? Number(text) : null),
    serialize: String,
  }).withDefault(0),
  ...urlPeriod,
};

export type LogView = inferParserType<typeof logParsers>;

const serialize = createSerializer(logParsers);
export const addressOfLog = (view: Partial<LogView>): string => serialize("/requests", view);

export const logInput = ({ log, internal, client, operation, status, slower, from, to }: LogView) => ({
  log,
  limit: requestsShown,
  internal,
  ...(client !== "" && { client }),
  ...(operation !== "" && { operation }),
  ...(status !== "" && { status }),
  ...(slower > 0 && { durationMsMin: slower }),
  ...(from > 0 && { from }),
  ...(to > 0 && { to }),
});
