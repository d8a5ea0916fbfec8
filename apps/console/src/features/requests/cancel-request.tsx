"use client";
/** The button that cancels a pending request. */
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { CommandLine } from "@/ui/hash";
import { usePermission } from "../shell/use-permission";

export function CancelRequest({ requestId, isPending }: { requestId: string; isPending: boolean }) {
  const mayCancel = usePermission("request.cancel");
  if (!mayCancel || !isPending) return null;
  return (
    <DialogButton dialog={(close) => <CancelDialog requestId={requestId} onClose={close} />}>
      Cancel request…
    </DialogButton>
  );
}

function CancelDialog({ requestId, onClose }: { requestId: string; onClose: () => void }) {
  const trpc = useTRPC();
  const cancel = useMutation(
    trpc.requests.cancel.mutationOptions(useRefresh(trpc.requests.show.queryKey({ requestId }), onClose)),
  );
  return (
    <ReasonDialog
      title="Cancel this request"
      description="It gets no further attempt, and its client gets 409. Nobody is blamed. An attempt that has already reached the replicas may still take effect, which is then reported here."
      action="Cancel request"
      look="danger"
      leave="Close"
      onSend={(reason) => cancel.mutateAsync({ requestId, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt request cancel ${requestId.slice(0, 12)}`} />}
    />
  );
}
