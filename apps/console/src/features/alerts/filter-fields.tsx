"use client";
/** Which alerts a subscription gets, and when: the same fields for a new subscription and for an edited one. */
import { type AlertTopic, type FeedSeverity, feedSeverities } from "@redoubt/shared";
import { SelectField } from "@/ui/field";
import type { FormState } from "@/ui/forms/use-form";
import type { Channel } from "./channels";
import { TopicFields } from "./topic-fields";

export interface SubscriptionValues {
  channel: Channel;
  address: string;
  minimumSeverity: FeedSeverity;
  afterMinutes: string;
  /** Empty: the channel's usual interval. */
  repeatMinutes: string;
  topics: AlertTopic[];
}

export const filterOf = ({ channel, minimumSeverity, afterMinutes, repeatMinutes, topics }: SubscriptionValues) => ({
  minimumSeverity,
  afterMinutes: Number(afterMinutes),
  repeatMinutes: Number(repeatMinutes || (channel === "webhook" || channel === "alertmanager" ? 0 : 60)),
  topics,
});

export const severityTitles: Readonly<Record<FeedSeverity, string>> = {
  info: "Everything",
  notice: "Notice and above",
  warning: "Warning and above",
  critical: "Critical only",
};

const delays = [0, 5, 15, 30, 60];
export const delayTitle = (minutes: number): string =>
  minutes === 0 ? "Immediately" : `If unacknowledged for ${minutes} min`;

const intervals = [0, 15, 60, 240, 1_440];
export function repeatTitle(minutes: number): string {
  if (minutes === 0) return "Never";
  return `Every ${minutes % 60 === 0 ? `${minutes / 60} h` : `${minutes} min`}`;
}

/** The API allows other values too. */
const choicesOf = (usual: readonly number[], current: number, titleOf: (minutes: number) => string) =>
  [...new Set([...usual, current])]
    .sort((one, other) => one - other)
    .map((minutes) => ({ value: String(minutes), label: titleOf(minutes) }));

export function FilterFields({ form }: { form: FormState<SubscriptionValues> }) {
  const { afterMinutes, topics, repeatMinutes } = filterOf(form.values);
  return (
    <>
      <SelectField
        label="Severity"
        {...form.field("minimumSeverity")}
        options={feedSeverities.map((severity) => ({ value: severity, label: severityTitles[severity] }))}
      />
      <SelectField
        label="Notify"
        {...form.field("afterMinutes")}
        options={choicesOf(delays, afterMinutes, delayTitle)}
      />
      <SelectField
        label="Repeat critical alerts"
        name="repeatMinutes"
        value={String(repeatMinutes)}
        onChange={({ target }) => form.setValue("repeatMinutes", target.value)}
        options={choicesOf(intervals, repeatMinutes, repeatTitle)}
      />
      <TopicFields topics={topics} onChange={(chosen) => form.setValue("topics", chosen)} />
    </>
  );
}
