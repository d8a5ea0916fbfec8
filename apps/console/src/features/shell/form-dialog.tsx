"use client";
/** The frame of a form dialog. An error from the manager is shown at its field, or otherwise above the buttons. */
import type { FormEvent, ReactNode } from "react";
import { needsLogIn, type Problem, problemOf } from "@/live/problem";
import { Banner } from "@/ui/banner";
import { Button, type ButtonLook } from "@/ui/button";
import { Dialog } from "@/ui/dialog";

export interface FormDialogProps {
  readonly title: string;
  readonly description: ReactNode;
  /** The label of the submit button. */
  readonly action: string;
  readonly look?: ButtonLook;
  readonly isReady?: boolean;
  readonly sending: { readonly isPending: boolean; readonly error: unknown };
  readonly onSend: () => void;
  readonly onClose: () => void;
  /** The label of the button that closes the dialog. */
  readonly leave?: "Cancel" | "Close";
  /** Extra buttons beside the submit button. */
  readonly further?: ReactNode;
  /** Below the buttons, such as the command that does the same. */
  readonly after?: ReactNode;
  readonly children: ReactNode | ((problems: Problem["fields"]) => ReactNode);
}

export function FormDialog({
  title,
  description,
  action,
  look = "primary",
  isReady = true,
  sending,
  onSend,
  onClose,
  leave = "Cancel",
  further,
  after,
  children,
}: FormDialogProps) {
  const problem = sending.error && !needsLogIn(sending.error) ? problemOf(sending.error) : null;
  const fields = problem?.fields ?? {};
  function submit(event: FormEvent) {
    event.preventDefault();
    onSend();
  }
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={title}
      description={description}
      error={sending.error}
    >
      <form onSubmit={submit} className="flex flex-col gap-4">
        {typeof children === "function" ? children(fields) : children}
        {problem !== null && (typeof children !== "function" || Object.keys(fields).length === 0) && (
          <Banner tone="bad" title={problem.sentence} urgent />
        )}
        <div className="flex flex-wrap items-center justify-between gap-3">
          <Button onClick={onClose}>{leave}</Button>
          <span className="flex gap-2">
            {further}
            <Button look={look} type="submit" disabled={!isReady || sending.isPending}>
              {action}
            </Button>
          </span>
        </div>
        {after}
      </form>
    </Dialog>
  );
}
