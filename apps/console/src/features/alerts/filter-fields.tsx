"use client";
/** Which alerts a subscription gets, and when: the same fields for a new subscription and for an edited one. */
import { type FeedSeverity, feedSeverities } from "@redoubt/shared";
import { SelectField } from "@/ui/field";

export interface Filter {
  readonly minimumSeverity: FeedSeverity;
  readonly afterMinutes: number;
}

export const severityTitles: Readonly<Record<FeedSeverity, string>> = {
  info: "Everything",
  notice: "Notice and above",
  warning: "Warning and above",
  critical: "Critical only",
};

const delays = [0, 5, 15, 30, 60];
export const delayTitle = (minutes: number): string =>
  minutes === 0 ? "Immediately" : `If unacknowledged for ${minutes} min`;

export function FilterFields({ filter, onChange }: { filter: Filter; onChange: (filter: Filter) => void }) {
  const { minimumSeverity, afterMinutes } = filter;
  // The API allows any delay.
  const choices = [...new Set([...delays, afterMinutes])].sort((one, other) => one - other);
  const severityOf = (value: string) => feedSeverities.find((each) => each === value) ?? minimumSeverity;
  return (
    <>
      <SelectField
        label="Severity"
        value={minimumSeverity}
        onChange={(event) => onChange({ afterMinutes, minimumSeverity: severityOf(event.target.value) })}
        options={feedSeverities.map((severity) => ({ value: severity, label: severityTitles[severity] }))}
      />
      <SelectField
        label="Notify"
        value={String(afterMinutes)}
        onChange={(event) => onChange({ minimumSeverity, afterMinutes: Number(event.target.value) })}
        options={choices.map((minutes) => ({ value: String(minutes), label: delayTitle(minutes) }))}
      />
    </>
  );
}
