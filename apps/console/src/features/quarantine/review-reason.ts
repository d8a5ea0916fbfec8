"use client";
/** A review has one reason, in the decision panel. Reading the payload and replaying use it, and a decision starts from it. */
import { useRef } from "react";
import { reasonRules } from "@/ui/forms/fields";
import { type FormState, useForm } from "@/ui/forms/use-form";
import { useFormDraft } from "../shell/use-draft";

export interface ReviewReason {
  readonly form: FormState<{ reason: string }>;
  /** Undefined while it is too short. */
  readonly text: string | undefined;
  /** If the reason is missing, moves the focus to its field, where Enter then continues with the action. */
  readonly require: (action: (reason: string) => void) => void;
  /** For Enter in the field. */
  readonly submit: () => void;
  readonly clear: () => void;
}

export function useReviewReason(requestId: string): ReviewReason {
  const form = useForm({ reason: "" });
  const forget = useFormDraft(form, `reason ${requestId}`);
  const waiting = useRef<(reason: string) => void>(null);
  const typed = form.values.reason.trim();
  const text = reasonRules.check?.(typed) === undefined ? typed : undefined;
  const require = (action: (reason: string) => void) => {
    waiting.current = text === undefined ? action : null;
    if (text !== undefined) return action(text);
    // At once, because the next key may already be the reason's first letter.
    document.querySelector<HTMLElement>("main input[name=reason]")?.focus();
    void form.trigger();
  };
  const submit = () => {
    void form.trigger();
    if (text === undefined) return;
    (document.activeElement as HTMLElement | null)?.blur();
    waiting.current?.(text);
    waiting.current = null;
  };
  const clear = () => {
    waiting.current = null;
    form.reset();
    forget();
  };
  return { form, text, require, submit, clear };
}
