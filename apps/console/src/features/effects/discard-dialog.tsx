"use client";
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { useRefresh } from "./use-refresh";

export const discardConsequence =
  "No further attempt is made. A call without a response reports this failure to its follow-up operation. This cannot be undone.";

export function DiscardDialog({ name, id, onClose }: { name: string; id: string; onClose: () => void }) {
  const trpc = useTRPC();
  const discard = useMutation(trpc.effects.discard.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }));
  return (
    <ReasonDialog
      title={`Discard a delivery of ${name}`}
      description={discardConsequence}
      action="Discard"
      look="danger"
      onSend={(reason) => discard.mutateAsync({ name, id, reason })}
      onClose={onClose}
    />
  );
}
