/** The filter of the Incidents page, kept in the URL. Unknown values are ignored. Pure. */
import { createParser, type inferParserType } from "nuqs/server";
import { urlChoice, urlText } from "../../ui/forms/url-state.ts";

export const states = [
  { value: "", label: "All" },
  { value: "open", label: "Open" },
  { value: "unacknowledged", label: "Open, not acknowledged" },
  { value: "acknowledged", label: "Open, acknowledged" },
  { value: "resolved", label: "Resolved" },
] as const;

export const severities = [
  { value: "", label: "All" },
  { value: "critical", label: "Critical" },
  { value: "warning", label: "Warning" },
  { value: "notice", label: "Notice" },
  { value: "info", label: "Info" },
] as const;

export const incidentsShown = 100;

function readTime(text: string): string | null {
  const time = new Date(text);
  return time.getUTCFullYear() >= 1970 && time.getUTCFullYear() <= 9999 ? time.toISOString() : null;
}

export const filterParsers = {
  state: urlChoice(states.map(({ value }) => value)),
  severity: urlChoice(severities.map(({ value }) => value)),
  subject: urlText(),
  text: urlText(),
  from: createParser({ parse: readTime, serialize: String }).withDefault(""),
};

export type IncidentFilter = inferParserType<typeof filterParsers>;

export const incidentsInput = ({ state, severity, subject, text, from }: IncidentFilter) => ({
  limit: incidentsShown,
  order: "urgent" as const,
  ...(state === "" ? {} : { state }),
  ...(severity === "" ? {} : { severity }),
  ...(subject === "" ? {} : { subject }),
  ...(text === "" ? {} : { text }),
  ...(from === "" ? {} : { from }),
});
