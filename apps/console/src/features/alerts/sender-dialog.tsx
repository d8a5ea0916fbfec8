"use client";
/** The dialog of something that the cluster sends to. Saving tries it at once, and the dialog stays open if that fails. */
import type { FieldValues } from "react-hook-form";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { DialogButton } from "@/ui/forms/dialog-host";
import { FormDialog, type FormDialogProps } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";

interface Removal {
  readonly label: string;
  readonly question: string;
  readonly consequence: string;
  readonly action: string;
}

const SETTINGS_REMOVAL: Removal = {
  label: "Remove",
  question: "Remove these settings?",
  consequence: "The stored credentials are deleted, and nothing can be sent on this channel until you set it up again.",
  action: "Remove settings",
};

type SenderDialogProps<Values extends FieldValues> = Omit<FormDialogProps<Values>, "action"> & {
  readonly action?: string;
  /** The error of the attempt with the most recently saved settings. */
  readonly objection?: string | null | undefined;
  readonly objectionTitle?: string;
  /** Absent when there is nothing to remove. */
  readonly onRemove?: (() => Promise<unknown>) | undefined;
  readonly removal?: Removal;
};

function RemovalDialog({
  removal,
  onRemove,
  onClose,
}: {
  removal: Removal;
  onRemove: () => Promise<unknown>;
  onClose: () => void;
}) {
  const { question, consequence, action } = removal;
  const frame = { title: question, description: consequence, action, onClose };
  return <FormDialog {...frame} form={useForm({})} onSend={() => onRemove().then(onClose)} />;
}

export function SenderDialog<Values extends FieldValues>({
  action = "Save and connect",
  objection,
  objectionTitle = "Saved, but the connection failed",
  onRemove,
  removal = SETTINGS_REMOVAL,
  children,
  ...dialog
}: SenderDialogProps<Values>) {
  const further = onRemove && (
    <DialogButton
      look="ghost"
      dialog={(close) => <RemovalDialog removal={removal} onRemove={onRemove} onClose={close} />}
    >
      {removal.label}
    </DialogButton>
  );
  return (
    <FormDialog {...dialog} action={action} leave={objection ? "Close" : "Cancel"} further={further}>
      {children}
      {objection && (
        <Banner tone="warn" title={objectionTitle} urgent>
          <span className="break-words">{inert(objection)}</span>
        </Banner>
      )}
    </FormDialog>
  );
}
