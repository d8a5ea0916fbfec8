/** The log's filters, kept in the URL so that a link shows what its sender saw. Pure. */

export const outcomes = ["succeeded", "refused", "failed", "unknown"] as const;

export interface AuditFilters {
  text: string;
  actor: string;
  action: string;
  outcome: "" | (typeof outcomes)[number];
  /** Dates in the user's time zone: `2026-03-01`. */
  from: string;
  to: string;
  /** Only entries older than this one; "" for the newest. */
  before: string;
}

export const noFilters: AuditFilters = { text: "", actor: "", action: "", outcome: "", from: "", to: "", before: "" };
const names = Object.keys(noFilters) as (keyof AuditFilters)[];
const textLengthMax = 200;
const pageSize = 200;
const day = /^\d{4}-\d\d-\d\d$/;

export function readFilters(query: URLSearchParams): AuditFilters {
  const text = (name: keyof AuditFilters) => (query.get(name) ?? "").trim().slice(0, textLengthMax);
  const dayOf = (name: "from" | "to") => (isDay(text(name)) ? text(name) : "");
  const before = /^[1-9]\d{0,14}$/.test(text("before")) ? text("before") : "";
  return {
    text: text("text"),
    actor: text("actor"),
    action: text("action"),
    outcome: outcomes.find((each) => each === query.get("outcome")) ?? "",
    from: dayOf("from"),
    to: dayOf("to"),
    before,
  };
}

const isDay = (text: string): boolean => day.test(text) && !Number.isNaN(Date.parse(text));

export function writeFilters(filters: AuditFilters): string {
  const query = new URLSearchParams(names.filter((name) => filters[name] !== "").map((name) => [name, filters[name]]));
  return query.size === 0 ? "" : `?${query}`;
}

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
