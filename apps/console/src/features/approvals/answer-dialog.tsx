"use client";
/** Approves, declines or withdraws. An approval cannot add to what was asked. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { Sentences } from "../quarantine/preview";
import { type DialogPreview, PreviewedRequests, useDialogPreview } from "../quarantine/previewed-requests";

export type Approval = Answers["approvals"]["list"][number];

export const answerTitles = { approve: "Approve", decline: "Decline", withdraw: "Withdraw" } as const;
export type Answer = keyof typeof answerTitles;

const AFTERWARDS = {
  release: "The review is open again.",
  repair: "The repair goes back to being a plan.",
  erasure: "Nothing is erased now. Deleted objects go on waiting.",
} as const;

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
  return <Form {...props} shown={useDialogPreview({ decision: "release", requestIds, rerun })} />;
}

function Form({ approval, answer, onClose, shown }: AnswerProps & { shown?: DialogPreview }) {
  const { approvalId, title, by, kind, details } = approval;
  const [router, queryClient] = [useRouter(), useQueryClient()];
  const sending = useMutation(
    useTRPC().approvals[answer].mutationOptions({
      onSuccess({ jobId, repairId, erasureId }) {
        onClose();
        void queryClient.invalidateQueries();
        const ofHistory = erasureId ? `/erasure?id=${erasureId}` : `/history?repair=${repairId}`;
        if (answer === "approve") router.push(jobId ? `/quarantine/jobs/${jobId}` : ofHistory);
      },
      onError: () => void shown?.preview.refetch(),
    }),
  );
  return (
    <ReasonDialog
      title={`${answerTitles[answer]}: ${title}`}
      description={`Asked by ${inert(by)}: “${inert(approval.reason)}”`}
      action={answerTitles[answer]}
      {...shown?.sending}
      onSend={(reason) => sending.mutateAsync({ approvalId, reason, ...shown?.terms })}
      onClose={onClose}
    >
      {shown ? (
        <PreviewedRequests shown={shown} />
      ) : (
        <Sentences sentences={answer === "approve" ? details : [AFTERWARDS[kind]]} />
      )}
    </ReasonDialog>
  );
}
