"use client";
/** A duration, typed as on the command line. Its form cannot be sent while the text is not one. */
import { parseDuration } from "@redoubt/shared";
import { TextField, type TextFieldProps } from "../field";

interface DurationFieldProps extends Omit<TextFieldProps, "value" | "onChange" | "hint"> {
  value: string;
  onChange: (text: string) => void;
  hint?: string;
  /** The word that stands for no end, if that is allowed. */
  endless?: string;
}

/** NaN for text that is no duration, which the manager refuses. */
export const msOf = (text: string): number => parseDuration(text) ?? Number.NaN;
export const secondsOf = (text: string): number => msOf(text) / 1_000;

export function DurationField({ value, onChange, endless, hint, ...field }: DurationFieldProps) {
  const examples = `30m, 6h or 7d${endless === undefined ? "" : `, or ${endless}`}`;
  const isValid = value === "" || value === endless || Number.isInteger(secondsOf(value));
  return (
    <TextField
      required
      {...field}
      ref={(input) => input?.setCustomValidity(isValid ? "" : `Enter a duration such as ${examples}.`)}
      hint={hint ?? `Such as ${examples}.`}
      value={value}
      onChange={({ target }) => onChange(target.value)}
      autoComplete="off"
      autoCapitalize="none"
      spellCheck={false}
    />
  );
}
