"use client";
/** Sends a form once at a time, and shows the manager's errors at their fields, or else above the buttons. */
import { type ComponentProps, createContext, use, useEffect, useRef, useState } from "react";
import type { FieldValues, Path } from "react-hook-form";
import { needsLogIn, problemOf } from "@/live/problem";
import { Banner } from "../banner";
import { Button, type ButtonProps } from "../button";
import type { FormState } from "./use-form";

export interface Sending<Values extends FieldValues> {
  readonly form: FormState<Values>;
  /** Return the promise of `mutateAsync`. */
  readonly onSend: (values: Values) => unknown;
  /** While a preview is loading, the form accepts Enter and sends once it is there. */
  readonly isWaiting?: boolean;
  /** Why the form cannot be sent. */
  readonly disabledReason?: string | false | undefined;
}

/** For a form that acts on a preview. `obstacle` is what a loaded preview has against it. */
export const afterPreview = (
  { isFetching, isPending, isError }: { isFetching: boolean; isPending: boolean; isError: boolean },
  obstacle?: string | false,
) => ({
  isWaiting: isPending || (isFetching && !obstacle),
  disabledReason: isError ? "The preview could not be loaded." : obstacle,
});

const Status = createContext({
  isBusy: false,
  isQueued: false,
  disabledReason: undefined as string | undefined,
  error: undefined as string | undefined,
  send: (_work: () => unknown) => {},
});

/** The field for the error at `path`: "roles.0" belongs to "roles", and "filter.from" to "from" if nothing is closer. */
function fieldFor(element: HTMLFormElement | null, path: string): string | undefined {
  const parts = path.split(".");
  const starts = parts.map((_, index) => parts.slice(0, parts.length - index).join("."));
  return [...starts, ...parts.toReversed()].find((name) => element?.querySelector(`[name="${CSS.escape(name)}"]`));
}

function showError<Values extends FieldValues>(
  form: FormState<Values>,
  element: HTMLFormElement | null,
  error: unknown,
) {
  const { fields, sentence } = problemOf(error);
  const placed = Object.entries(fields).map(([path, message]) => ({ name: fieldFor(element, path), path, message }));
  for (const { name, path, message } of placed.toReversed())
    if (name) form.setError(name as Path<Values>, { message: message.replace(`${path}: `, "") }, { shouldFocus: true });
  if (placed.length === 0 || placed.some(({ name }) => !name))
    form.setError("root", { type: needsLogIn(error) ? "session" : "manager", message: sentence });
}

export function Form<Values extends FieldValues>({
  form,
  onSend,
  isWaiting = false,
  disabledReason,
  ...rest
}: Sending<Values> & Omit<ComponentProps<"form">, "onSubmit">) {
  const element = useRef<HTMLFormElement>(null);
  const isSending = useRef(false);
  const [isQueued, setQueued] = useState(false);
  async function attempt(work: () => unknown) {
    if (isSending.current) return;
    isSending.current = true;
    try {
      await work();
    } catch (error) {
      showError(form, element.current, error);
    } finally {
      isSending.current = false;
    }
  }
  const submit = form.handleSubmit(async (values) => {
    if (isWaiting) setQueued(true);
    else if (!disabledReason) await attempt(() => onSend(values));
  });
  useEffect(() => {
    if (!isQueued || isWaiting) return;
    setQueued(false);
    void submit();
  });
  const { isSubmitting, errors } = form.formState;
  const status = {
    isBusy: isSubmitting || isQueued,
    isQueued,
    disabledReason: (!isWaiting && disabledReason) || undefined,
    error: errors.root?.message,
    send(work: () => unknown) {
      form.clearErrors();
      void attempt(work);
    },
  };
  return (
    <Status value={status}>
      <form
        {...rest}
        ref={element}
        noValidate
        // Until the page's scripts have loaded, Enter must not put what was typed into the URL.
        method="dialog"
        // Enter confirmed the values as they were.
        onChange={() => setQueued(false)}
        onSubmit={(event) => {
          // React passes the event on to a form around this one's dialog.
          event.stopPropagation();
          void submit(event);
        }}
      />
    </Status>
  );
}

/** The error that belongs to no field. */
export function FormError({ className }: { className?: string }) {
  const { error } = use(Status);
  return error !== undefined && <Banner tone="bad" title={error} className={className} urgent />;
}

/** Says why the form is not being sent. */
export function FormStatus() {
  const { isQueued, disabledReason } = use(Status);
  const text = isQueued ? "Waiting for the preview…" : disabledReason;
  return (
    text !== undefined && (
      <p aria-live="polite" className="text-ink-soft text-xs">
        {text}
      </p>
    )
  );
}

/** Sends the values elsewhere, such as to a test, and shows the errors as the submit button does. */
export function SideButton({ onSend, ...button }: ButtonProps & { onSend: () => unknown }) {
  const { send } = use(Status);
  return <Button {...button} onClick={() => send(onSend)} />;
}

export function SubmitButton(button: ButtonProps) {
  const { isBusy, disabledReason } = use(Status);
  return <Button look="primary" {...button} type="submit" disabledReason={isBusy ? "Sending…" : disabledReason} />;
}
