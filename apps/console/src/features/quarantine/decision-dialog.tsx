"use client";
/** One decision on one or many requests. It is sent with the ID of the preview shown, and refused if the effects have changed. */
import type { Finding } from "@redoubt/shared";
import { useState } from "react";
import type { Answers } from "@/live/types";
import { plural } from "@/text/format";
import { Banner } from "@/ui/banner";
import { CheckField } from "@/ui/field";
import { FormDialog } from "../shell/form-dialog";
import { type Reason, ReasonField } from "../shell/reason-field";
import { Effects, type Question, useDecide, usePreview } from "./preview";
import { confirmWords } from "./words";

export type Decided = Answers["quarantine"]["decide"];

export interface Deciding extends Question {
  /** Which requests these are, in words. */
  about: string;
  /** False where all of them are held: those always run when they are released. */
  mayRerun: boolean;
  findings: readonly Finding[];
}

export interface DecisionDialogProps {
  deciding: Deciding;
  reason: Reason;
  onClose: (done?: Decided) => void;
}

export function DecisionDialog({ deciding, reason, onClose }: DecisionDialogProps) {
  const { decision, requestIds, about, mayRerun, findings } = deciding;
  const action = { release: "Release", confirm: confirmWords(findings), reopen: "Reopen" }[decision];
  const verb = action === "Confirm attack" ? "Confirm attack in" : action;
  const [asksForReason] = useState(!reason.isEnough);
  const [rerun, setRerun] = useState(deciding.rerun);
  const question = { decision, requestIds, rerun };
  const preview = usePreview(question, "fixed");
  const decide = useDecide();
  const send = () => {
    if (!reason.isGiven() || preview.data === undefined) return;
    const onSuccess = (done: Decided) => {
      reason.clear();
      onClose(done);
    };
    const order = { ...question, reason: reason.text, previewId: preview.data.previewId };
    decide.mutate(order, { onSuccess, onError: () => void preview.refetch() });
  };
  return (
    <FormDialog
      title={`${verb} ${requestIds.length === 1 ? "this request" : plural(requestIds.length, "request")}?`}
      description={about}
      action={action}
      look={decision === "confirm" ? "danger" : "primary"}
      isReady={preview.isSuccess && !preview.isFetching}
      sending={decide}
      onSend={send}
      onClose={() => onClose()}
    >
      {decision === "confirm" && findings.some((finding) => finding === "bug" || finding === "poisoned-data") && (
        <Banner tone="warn" title="This blocks a sender who is not at fault: the cause is a bug or poisoned data." />
      )}
      <Effects preview={preview} />
      {decision === "release" && mayRerun && (
        <CheckField label="Run again" checked={rerun} onChange={(event) => setRerun(event.target.checked)} />
      )}
      {asksForReason ? <ReasonField reason={reason} /> : <p className="text-ink-soft">Reason: {reason.text}</p>}
    </FormDialog>
  );
}
