"use client";
/** A dialog with a form. Open it with `DialogButton` or `useDialog`, so that it starts empty each time. */
import type { ReactNode } from "react";
import type { FieldValues } from "react-hook-form";
import { Button, type ButtonLook } from "../button";
import { Dialog } from "../dialog";
import { ReasonField } from "./fields";
import { Form, FormError, FormStatus, type Sending, SubmitButton } from "./form";
import { useForm } from "./use-form";

interface Frame {
  readonly title: string;
  readonly description: ReactNode;
  /** The label of the submit button. */
  readonly action: string;
  readonly look?: ButtonLook;
  readonly onClose: () => void;
  /** The label of the button that closes the dialog. */
  readonly leave?: "Cancel" | "Close";
  /** Extra buttons beside the submit button. */
  readonly further?: ReactNode;
  /** Below the buttons, such as the command that does the same. */
  readonly after?: ReactNode;
  readonly children?: ReactNode;
}

export type FormDialogProps<Values extends FieldValues> = Frame & Sending<Values>;

export function FormDialog<Values extends FieldValues>({
  title,
  description,
  action,
  look = "primary",
  onClose,
  leave = "Cancel",
  further,
  after,
  children,
  ...sending
}: FormDialogProps<Values>) {
  const lacksSession = sending.form.formState.errors.root?.type === "session";
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={title}
      description={description}
      lacksSession={lacksSession}
    >
      <Form {...sending} className="flex flex-col gap-4">
        {children}
        {!lacksSession && <FormError />}
        <FormStatus />
        <div className="flex flex-wrap items-center justify-between gap-3">
          <Button onClick={onClose}>{leave}</Button>
          <span className="flex gap-2">
            {further}
            <SubmitButton look={look}>{action}</SubmitButton>
          </span>
        </div>
        {after}
      </Form>
    </Dialog>
  );
}

export type ReasonDialogProps = Omit<FormDialogProps<FieldValues>, "form" | "onSend"> & {
  readonly onSend: (reason: string) => unknown;
};

/** A dialog whose only field is the reason. */
export function ReasonDialog({ onSend, children, ...dialog }: ReasonDialogProps) {
  const form = useForm({ reason: "" });
  return (
    <FormDialog {...dialog} form={form} onSend={({ reason }) => onSend(reason.trim())}>
      {children}
      <ReasonField form={form} />
    </FormDialog>
  );
}
