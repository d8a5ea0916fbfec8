"use client";
/** Fields whose text has a format. The form holds the text as it was typed, and its sender converts it. */
import { durationText, parseBytes, parseDuration, REASON_LENGTH } from "@redoubt/shared";
import type { FieldValues, Path } from "react-hook-form";
import { TextArea, TextField, type TextFieldProps } from "../field";
import type { FieldOf, FormState, Rules } from "./use-form";

/** NaN for text that is no duration. */
export const msOf = (text: string): number => parseDuration(text) ?? Number.NaN;
export const secondsOf = (text: string): number => msOf(text) / 1_000;
/** For the command that does the same. */
export const durationWord = (text: string): string => (msOf(text) >= 0 ? durationText(msOf(text)) : "DURATION");
/** The items of a list that is separated by commas or white space. */
export const wordsOf = (text: string): string[] => text.split(/[\s,]+/).filter((word) => word !== "");

type QuantityProps<Values extends FieldValues> = FieldOf<Values> &
  Omit<TextFieldProps, "form" | "name"> & {
    /** The word that stands for no limit, if that is allowed. */
    readonly endless?: string;
    readonly isOptional?: boolean;
  };

function QuantityField<Values extends FieldValues>({
  form,
  name,
  endless,
  isOptional,
  kind,
  examples,
  parse,
  ...field
}: QuantityProps<Values> & { kind: string; examples: string; parse: (text: string) => number | undefined }) {
  const choices = `${examples}${endless ? `, or ${endless}` : ""}`;
  const check = (text: string) =>
    field.disabled || [endless, isOptional && ""].includes(text.trim()) || parse(text) !== undefined
      ? undefined
      : `expected a ${kind} such as ${choices}`;
  return (
    <TextField
      hint={`Such as ${choices}.`}
      autoComplete="off"
      autoCapitalize="none"
      spellCheck={false}
      {...field}
      {...form.field(name, { check })}
    />
  );
}

/** Fill it with `durationText`, and read it with `msOf` or `secondsOf`. */
export const DurationField = <Values extends FieldValues>(field: QuantityProps<Values>) => (
  <QuantityField {...field} kind="duration" examples="30m, 6h or 7d" parse={parseDuration} />
);

/** Fill it with `bytesText`, and read it with `parseBytes`. */
export const SizeField = <Values extends FieldValues>(field: QuantityProps<Values>) => (
  <QuantityField {...field} kind="size" examples="500MiB or 20GiB" parse={parseBytes} />
);

/** The browser checks a reason too, because some forms ask for a confirmation before they send it. */
export const reasonRules: Rules = {
  check: (text) =>
    text.trim().length < REASON_LENGTH.min
      ? `Expected a reason of at least ${REASON_LENGTH.min} characters.`
      : undefined,
};

export function ReasonField<Values extends { reason: string }>({ form }: { form: FormState<Values> }) {
  return (
    <TextArea
      rows={2}
      label="Reason"
      hint="Recorded in the audit log."
      maxLength={REASON_LENGTH.max}
      {...form.field("reason" as Path<Values>, reasonRules)}
    />
  );
}
