"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";

export function ClearDialog({ node, onClose }: { node: string; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const reason = useReason();
  const clear = useMutation(
    trpc.detectors.clear.mutationOptions({
      onSuccess: onClose,
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.detectors.pathKey() }),
    }),
  );
  const send = () => {
    if (reason.isGiven()) clear.mutate({ node, reason: reason.text });
  };
  return (
    <FormDialog
      title={`Clear the suspicion of ${node}`}
      description="Confirms that you have reviewed all findings on this node, and resolves their incidents."
      action="Clear"
      sending={clear}
      onSend={send}
      onClose={onClose}
    >
      <ReasonField reason={reason} />
    </FormDialog>
  );
}
