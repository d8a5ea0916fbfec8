"use client";
/** The state of a form on a page. It survives Back, a reload and a new login, in this tab and for this user. */
import { useLayoutEffect } from "react";
import type { FieldValues } from "react-hook-form";
import type { FormState } from "@/ui/forms/use-form";
import { useOwnName } from "./use-permission";

/** Storage may be full or turned off. The form then works without it. */
function withStorage<Result>(work: (storage: Storage) => Result): Result | undefined {
  try {
    return work(window.sessionStorage);
  } catch {
    return undefined;
  }
}

export const forgetDrafts = (): void => withStorage((storage) => storage.clear());

/** Stores the form's values under `name` as they change. Returns the function that deletes the stored copy. */
export function useFormDraft<Values extends FieldValues>(form: FormState<Values>, name: string): () => void {
  const owner = useOwnName();
  const key = owner === null ? null : `form ${owner} ${name}`;
  const { reset, getValues, subscribe } = form;
  // The server has rendered the page without the draft.
  useLayoutEffect(() => {
    if (key === null) return;
    const stored = withStorage((storage) => JSON.parse(storage.getItem(key) ?? "null"));
    if (stored) reset({ ...getValues(), ...stored }, { keepDefaultValues: true });
    return subscribe({
      formState: { values: true },
      callback: ({ values }) => withStorage((storage) => storage.setItem(key, JSON.stringify(values))),
    });
  }, [key, reset, getValues, subscribe]);
  return () => void (key && withStorage((storage) => storage.removeItem(key)));
}
