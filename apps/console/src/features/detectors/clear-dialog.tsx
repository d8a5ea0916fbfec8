"use client";
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { ReasonDialog } from "@/ui/forms/form-dialog";

export function ClearDialog({ node, previewId, onClose }: { node: string; previewId: string; onClose: () => void }) {
  const trpc = useTRPC();
  const clear = useMutation(trpc.detectors.clear.mutationOptions(useRefresh(trpc.detectors.pathKey(), onClose)));
  return (
    <ReasonDialog
      title={`Clear the suspicion of ${node}`}
      description="Confirms that you have reviewed all findings on this node, and resolves their incidents."
      action="Clear"
      onSend={(reason) => clear.mutateAsync({ node, previewId, reason })}
      onClose={onClose}
    />
  );
}
