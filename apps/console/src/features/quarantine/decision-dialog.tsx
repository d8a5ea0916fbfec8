"use client";
/** One decision on one or many requests. It is sent with the ID of the preview shown, and refused if the effects have changed. */
import { useState } from "react";
import { plural } from "@/text/format";
import { CheckField } from "@/ui/field";
import { FormDialog } from "../shell/form-dialog";
import { type Reason, ReasonField } from "../shell/reason-field";
import { Effects, type Question, useDecide, usePreview } from "./preview";

const actions = { release: "Release", confirm: "Confirm attack", reopen: "Reopen" } as const;
const verbs = { ...actions, confirm: "Confirm attack in" } as const;

export interface Deciding extends Question {
  /** Which requests these are, in words. */
  about: string;
  /** False where all of them are held: those always run when they are released. */
  mayRerun: boolean;
}

export interface DecisionDialogProps {
  deciding: Deciding;
  reason: Reason;
  onClose: (isDecided: boolean) => void;
}

export function DecisionDialog({ deciding, reason, onClose }: DecisionDialogProps) {
  const { decision, requestIds, about, mayRerun } = deciding;
  const [rerun, setRerun] = useState(deciding.rerun);
  const question = { decision, requestIds, rerun };
  const preview = usePreview(question, "fixed");
  const decide = useDecide();
  const send = () => {
    if (!reason.isGiven() || preview.data === undefined) return;
    const onSuccess = () => {
      reason.clear();
      onClose(true);
    };
    const order = { ...question, reason: reason.text, previewId: preview.data.previewId };
    decide.mutate(order, { onSuccess, onError: () => void preview.refetch() });
  };
  return (
    <FormDialog
      title={`${verbs[decision]} ${requestIds.length === 1 ? "this request" : plural(requestIds.length, "request")}?`}
      description={about}
      action={actions[decision]}
      look={decision === "confirm" ? "danger" : "primary"}
      isReady={preview.isSuccess && !preview.isFetching}
      sending={decide}
      onSend={send}
      onClose={() => onClose(false)}
    >
      <Effects preview={preview} />
      {decision === "release" && mayRerun && (
        <CheckField label="Run again" checked={rerun} onChange={(event) => setRerun(event.target.checked)} />
      )}
      <ReasonField reason={reason} />
    </FormDialog>
  );
}
