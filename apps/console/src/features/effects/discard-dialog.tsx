"use client";
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";
import { useRefresh } from "./use-refresh";

/** Without an id: all failed deliveries of the effect. */
export function DiscardDialog({ name, id, onClose }: { name: string; id: string | undefined; onClose: () => void }) {
  const trpc = useTRPC();
  const reason = useReason();
  const discard = useMutation(trpc.effects.discard.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }));
  return (
    <FormDialog
      title={id === undefined ? `Discard all failed deliveries of ${name}` : `Discard a delivery of ${name}`}
      description="No further attempt is made. This cannot be undone."
      action="Discard"
      look="danger"
      sending={discard}
      onSend={() => reason.isGiven() && discard.mutate({ name, id, reason: reason.text })}
      onClose={onClose}
    >
      <ReasonField reason={reason} />
    </FormDialog>
  );
}
