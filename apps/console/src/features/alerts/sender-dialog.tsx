"use client";
/**
 * The dialog frame for configuring an account that sends alerts. It saves immediately and shows errors from the
 * account's server.
 */
import type { ReactNode } from "react";
import type { Problem } from "@/live/problem";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ConfirmButton } from "@/ui/forms/confirm";
import { FormDialog } from "../shell/form-dialog";

export interface SenderDialogProps {
  readonly title: string;
  readonly description: string;
  /** The button label. By default, saving tests the server immediately. */
  readonly save?: string;
  readonly onClose: () => void;
  readonly onSave: () => void;
  /** Absent when there is nothing to remove. */
  readonly onRemove?: (() => void) | undefined;
  readonly saving: { readonly isPending: boolean; readonly error: unknown };
  /** The server's error for the most recently saved settings. */
  readonly objection: string | null;
  readonly children: (fieldProblems: Problem["fields"]) => ReactNode;
}

export function SenderDialog(props: SenderDialogProps) {
  const { save = "Save and connect", onSave, onRemove, saving, objection, children, ...frame } = props;
  return (
    <FormDialog
      {...frame}
      action={saving.isPending ? "Saving…" : save}
      sending={saving}
      onSend={onSave}
      leave={objection === null ? "Cancel" : "Close"}
      further={
        onRemove && (
          <ConfirmButton
            look="ghost"
            disabled={saving.isPending}
            question="Remove these settings?"
            consequence="The stored credentials are deleted, and nothing can be sent on this channel until you set it up again."
            action="Remove settings"
            onConfirm={onRemove}
          >
            Remove
          </ConfirmButton>
        )
      }
    >
      {(fields) => (
        <>
          {children(fields)}
          {objection !== null && !saving.isPending && (
            <Banner tone="warn" title="Saved, but the connection failed" urgent>
              <span className="break-words">{inert(objection)}</span>
            </Banner>
          )}
        </>
      )}
    </FormDialog>
  );
}
