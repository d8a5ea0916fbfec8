"use client";
/** One decision on one or many requests. It is sent with the ID of the preview shown, and refused if the effects have changed. */
import { choiceText, REASON_LENGTH, type ReviewChoice, reviewChoices } from "@redoubt/shared";
import type { Answers } from "@/live/types";
import { Banner } from "@/ui/banner";
import { TextField } from "@/ui/field";
import { reasonRules } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { questionOf, useDecide } from "./preview";
import { PreviewedRequests, useDialogPreview } from "./previewed-requests";

export type Decided = Answers["quarantine"]["decide"];

interface DecisionDialogProps {
  choice: ReviewChoice;
  requestIds: string[];
  /** Which requests these are, in words. */
  about: string;
  /** What the review's own field held. */
  reason?: string;
  onDone: (done: Decided) => void;
  onClose: () => void;
}

export const choiceTitle = (choice: ReviewChoice, count: number): string =>
  choice === "run" && count > 1 ? "Run them" : reviewChoices[choice].title;

export function DecisionDialog({ choice, requestIds, about, reason = "", onDone, onClose }: DecisionDialogProps) {
  const form = useForm({ reason });
  const question = questionOf(choice, requestIds);
  const shown = useDialogPreview(question);
  const { preview } = shown;
  const count = preview.data?.requestIds.length || requestIds.length;
  const isBlameless = preview.data?.requests.some(({ finding }) => finding === "bug" || finding === "poisoned-data");
  const decide = useDecide();
  const send = (values: { reason: string }) => {
    const onSuccess = (done: Decided) => {
      onClose();
      onDone(done);
    };
    const order = { ...question, reason: values.reason.trim(), ...shown.terms };
    return decide.mutateAsync(order, { onSuccess, onError: () => void preview.refetch() });
  };
  return (
    <FormDialog
      title={`${choiceText(choice, count)}?`}
      description={about}
      action={preview.data?.needsApproval ? "Ask for approval" : choiceTitle(choice, count)}
      look={choice === "block" ? "danger" : "primary"}
      form={form}
      {...shown.sending}
      onSend={send}
      onClose={onClose}
    >
      {choice === "block" && isBlameless && (
        <Banner tone="warn" title="The cause is a bug or stored data. Nothing shows that this sender is at fault." />
      )}
      <PreviewedRequests shown={shown} />
      <TextField
        data-initial-focus
        autoComplete="off"
        label="Reason"
        hint="Recorded in the audit log."
        maxLength={REASON_LENGTH.max}
        {...form.field("reason", reasonRules)}
      />
    </FormDialog>
  );
}
