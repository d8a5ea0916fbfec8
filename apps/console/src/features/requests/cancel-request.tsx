"use client";
/** The button that cancels a pending request. Its dialog outlives the button, so that it can report a late command. */
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { Button } from "@/ui/button";
import { CommandLine } from "@/ui/hash";
import { ReasonDialog } from "../shell/reason-dialog";
import { usePermission } from "../shell/use-permission";

export function CancelRequest({ requestId, isPending }: { requestId: string; isPending: boolean }) {
  const mayCancel = usePermission("request.cancel");
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {mayCancel && isPending && <Button onClick={() => setOpen(true)}>Cancel request…</Button>}
      {isOpen && <CancelDialog requestId={requestId} onClose={() => setOpen(false)} />}
    </>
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
      sending={cancel}
      onSend={(reason) => cancel.mutate({ requestId, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt request cancel ${requestId.slice(0, 12)}`} />}
    />
  );
}
