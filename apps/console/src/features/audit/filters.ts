/** The log's filters, kept in the URL so that a link shows what its sender saw. Pure. */
import { createParser, type inferParserType } from "nuqs/server";
import { urlChoice, urlMatch, urlText } from "../../ui/forms/url-state.ts";

export const outcomes = ["succeeded", "refused", "failed", "unknown"] as const;
export const pageSize = 200;

/** A date in the user's time zone: `2026-03-01`. */
const day = createParser({
  parse: (text) => (/^\d{4}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text)) ? text : null),
  serialize: String,
}).withDefault("");

export const filterParsers = {
  text: urlText(),
  actor: urlText(),
  action: urlText(),
  outcome: urlChoice(outcomes),
  from: day,
  to: day,
  /** Only entries older than this one. */
  before: urlMatch(/^[1-9]\d{0,14}$/),
};
export type AuditFilters = inferParserType<typeof filterParsers>;

/** Midnight in the user's time zone, `days` later. */
function midnight(text: string, days: number): string {
  const at = new Date(`${text}T00:00`);
  at.setDate(at.getDate() + days);
  return at.toISOString();
}

/** The input of an export; the list adds its page position. */
export function filterInput({ text, actor, action, outcome, from, to }: AuditFilters) {
  return {
    ...(text === "" ? {} : { text }),
    ...(actor === "" ? {} : { actor }),
    ...(action === "" ? {} : { action }),
    ...(outcome === "" ? {} : { outcome }),
    ...(from === "" ? {} : { from: midnight(from, 0) }),
    ...(to === "" ? {} : { to: midnight(to, 1) }),
  };
}

export const listInput = (filters: AuditFilters) => ({
  limit: pageSize,
  ...filterInput(filters),
  ...(filters.before === "" ? {} : { before: Number(filters.before) }),
});
