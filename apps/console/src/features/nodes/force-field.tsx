"use client";
import { problemOf } from "@/live/problem";
import { CheckField } from "@/ui/field";
import type { FormState } from "@/ui/forms/use-form";

interface ForceFieldProps {
  /** Of the last attempt. */
  error: unknown;
  form: Pick<FormState<{ force: boolean }>, "field" | "values">;
}

/** Offered only after the manager has refused an action that can be forced. */
export function ForceField({ error, form }: ForceFieldProps) {
  if (!form.values.force && !(error && /\bforce\b/i.test(problemOf(error).sentence))) return null;
  return <CheckField label="Force" hint="Clients get errors until the server is back." {...form.field("force")} />;
}
