"use client";
/** Approves, declines or withdraws. It has no options, so the answer is to exactly what was asked. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Effects, Sentences, usePreview } from "../quarantine/preview";
import { ReasonDialog } from "../shell/reason-dialog";

export type Approval = Answers["approvals"]["list"][number];

export const answerTitles = { approve: "Approve", decline: "Decline", withdraw: "Withdraw" } as const;
export type Answer = keyof typeof answerTitles;

interface AnswerProps {
  approval: Approval;
  answer: Answer;
  onClose: () => void;
}

export function AnswerDialog(props: AnswerProps) {
  const { approval, answer } = props;
  if (answer === "approve" && approval.kind === "release") return <WithPreview {...props} approval={approval} />;
  return <Form {...props} />;
}

function WithPreview(props: AnswerProps & { approval: Extract<Approval, { kind: "release" }> }) {
  const { requests, rerun } = props.approval;
  const requestIds = requests.map(({ requestId }) => requestId);
  return <Form {...props} preview={usePreview({ decision: "release", requestIds, rerun }, "fixed")} />;
}

function Form({ approval, answer, onClose, preview }: AnswerProps & { preview?: ReturnType<typeof usePreview> }) {
  const { approvalId, title, by, kind, details } = approval;
  const [router, queryClient] = [useRouter(), useQueryClient()];
  const sending = useMutation(
    useTRPC().approvals[answer].mutationOptions({
      onSuccess({ jobId, repairId }) {
        onClose();
        void queryClient.invalidateQueries();
        if (answer === "approve") router.push(jobId ? `/quarantine/jobs/${jobId}` : `/history?repair=${repairId}`);
      },
      onError: () => void preview?.refetch(),
    }),
  );
  const afterwards = kind === "repair" ? "The repair goes back to being a plan." : "The review is open again.";
  return (
    <ReasonDialog
      title={`${answerTitles[answer]}: ${title}`}
      description={`Asked by ${inert(by)}: “${inert(approval.reason)}”`}
      action={answerTitles[answer]}
      isReady={preview === undefined || (preview.isSuccess && !preview.isFetching)}
      sending={sending}
      onSend={(reason) => sending.mutate({ approvalId, reason, previewId: preview?.data?.previewId })}
      onClose={onClose}
    >
      {preview ? (
        <Effects preview={preview} />
      ) : (
        <Sentences sentences={answer === "approve" ? details : [afterwards]} />
      )}
    </ReasonDialog>
  );
}
