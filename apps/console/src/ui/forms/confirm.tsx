"use client";
/** The question before an action that needs no form. Its caller shows the outcome. */
import type { ReactNode } from "react";
import { Button, type ButtonProps } from "../button";
import { Dialog } from "../dialog";
import { DialogButton } from "./dialog-host";

interface Question {
  readonly question: string;
  readonly consequence: ReactNode;
  /** The label of the button that confirms. */
  readonly action: string;
  readonly onConfirm: () => void;
}

function ConfirmDialog({ question, consequence, action, onConfirm, onClose }: Question & { onClose: () => void }) {
  return (
    <Dialog open onOpenChange={(open) => !open && onClose()} title={question} description={consequence}>
      <div className="flex flex-wrap justify-between gap-3">
        <Button onClick={onClose}>Cancel</Button>
        <Button
          look="primary"
          onClick={({ detail: clicks }) => {
            // The second half of a double click may land here.
            if (clicks > 1) return;
            onClose();
            onConfirm();
          }}
        >
          {action}
        </Button>
      </div>
    </Dialog>
  );
}

export function ConfirmButton({
  question,
  consequence,
  action,
  onConfirm,
  ...button
}: Question & Omit<ButtonProps, "onClick">) {
  const asked = { question, consequence, action, onConfirm };
  return <DialogButton {...button} dialog={(close) => <ConfirmDialog {...asked} onClose={close} />} />;
}
