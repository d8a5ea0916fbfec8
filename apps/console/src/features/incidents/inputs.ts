/** The filter of the Incidents page, kept in the URL. Unknown values are ignored. Pure. */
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
const textLengthMax = 200;

export function readFilter(read: (name: string) => unknown) {
  const text = (name: string): string =>
    String(read(name) ?? "")
      .trim()
      .slice(0, textLengthMax);
  const from = new Date(text("from"));
  return {
    state: states.find(({ value }) => value === text("state"))?.value ?? "",
    severity: severities.find(({ value }) => value === text("severity"))?.value ?? "",
    subject: text("subject"),
    text: text("text"),
    from: from.getUTCFullYear() >= 1970 && from.getUTCFullYear() <= 9999 ? from.toISOString() : "",
  };
}

export type IncidentFilter = ReturnType<typeof readFilter>;

export const incidentsInput = ({ state, severity, subject, text, from }: IncidentFilter) => ({
  limit: incidentsShown,
  order: "urgent" as const,
  ...(state === "" ? {} : { state }),
  ...(severity === "" ? {} : { severity }),
  ...(subject === "" ? {} : { subject }),
  ...(text === "" ? {} : { text }),
  ...(from === "" ? {} : { from }),
});
