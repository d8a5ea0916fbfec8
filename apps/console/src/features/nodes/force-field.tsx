"use client";
import { problemOf } from "@/live/problem";
import { CheckField } from "@/ui/field";

export interface ForceFieldProps {
  /** Of the last attempt. */
  error: unknown;
  force: boolean;
  onChange: (force: boolean) => void;
}

/** Offered only after the manager has refused an action that can be forced. */
export function ForceField({ error, force, onChange }: ForceFieldProps) {
  if (!force && !(error && /\bforce\b/i.test(problemOf(error).sentence))) return null;
  return (
    <CheckField
      label="Force"
      hint="Clients get errors until the server is back."
      checked={force}
      onChange={({ target }) => onChange(target.checked)}
    />
  );
}
