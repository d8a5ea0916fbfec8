"use client";
/**
 * The state of a form, from react-hook-form. Name each field like the procedure's input: the manager checks the input
 * with the procedure's schema, and `Form` shows each error at the field of that name.
 */
import {
  type DefaultValues,
  type FieldValues,
  type Path,
  type UseFormReturn,
  useForm as useLibraryForm,
} from "react-hook-form";

/** What the browser checks before it sends. Limits belong in the procedure's schema. */
export interface Rules {
  readonly required?: boolean;
  /** Returns the error, if the text has one. */
  readonly check?: (text: string) => string | undefined;
}

function bind<Values extends FieldValues>(form: UseFormReturn<Values>, name: Path<Values>, rules: Rules = {}) {
  const validate = (text: string) =>
    rules.required && text.trim() === "" ? "expected a value" : (rules.check?.(text) ?? true);
  const value: unknown = form.getValues(name);
  return {
    ...form.register(name, { validate }),
    ...(typeof value === "boolean" ? { checked: value } : { value: String(value ?? "") }),
    "aria-required": rules.required,
    error: form.getFieldState(name, form.formState).error?.message,
  };
}

export type FormState<Values extends FieldValues> = UseFormReturn<Values> & {
  readonly values: Values;
  /** The properties of a `TextField`, `TextArea`, `SelectField` or `CheckField`. */
  readonly field: (name: Path<Values>, rules?: Rules) => ReturnType<typeof bind>;
};

/** With `follows`, the form starts again whenever `initial` changes, as a saved value does. */
export function useForm<Values extends FieldValues>(initial: Values, { follows = false } = {}): FormState<Values> {
  const form = useLibraryForm<Values>({
    defaultValues: initial as DefaultValues<Values>,
    values: follows ? initial : undefined,
  });
  return { ...form, values: form.watch(), field: (name, rules) => bind(form, name, rules) };
}

/** Names a field, for components that bind it themselves. */
export interface FieldOf<Values extends FieldValues> {
  readonly form: FormState<Values>;
  readonly name: Path<Values>;
}
