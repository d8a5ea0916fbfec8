"use client";
import type { ReactNode } from "react";
import { FormDialog, type FormDialogProps } from "./form-dialog";
import { ReasonField, useReason } from "./reason-field";

export interface ReasonDialogProps extends Omit<FormDialogProps, "onSend" | "children"> {
  readonly onSend: (reason: string) => void;
  readonly children?: ReactNode;
}

/** A form dialog whose last field is the reason. It sends nothing without one. */
export function ReasonDialog({ onSend, children, ...dialog }: ReasonDialogProps) {
  const reason = useReason();
  return (
    <FormDialog {...dialog} onSend={() => reason.isGiven() && onSend(reason.text)}>
      {children}
      <ReasonField reason={reason} />
    </FormDialog>
  );
}
