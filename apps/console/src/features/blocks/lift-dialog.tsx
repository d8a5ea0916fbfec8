"use client";
/** Unblocks one name, or removes it from the allow list. The manager supplies the effects. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { fixedPreview } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { afterPreview } from "@/ui/forms/form";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { CommandLine } from "@/ui/hash";
import { Effects } from "../quarantine/preview";
import { liftCommand, nameOf, type Sender } from "./words";

interface LiftDialogProps {
  verb: "unblock" | "disallow";
  sender: Sender;
  onClose: () => void;
}

export function LiftDialog({ verb, sender, onClose }: LiftDialogProps) {
  const trpc = useTRPC();
  const preview = useQuery({
    ...trpc.blocks.preview.queryOptions({ verb, host: sender.name, kind: sender.kind }),
    ...fixedPreview,
  });
  const [button, title] =
    verb === "unblock"
      ? ["Unblock", `Unblock ${nameOf(sender)}`]
      : ["Remove", `Remove ${nameOf(sender)} from the allow list`];
  const options = useRefresh(trpc.blocks.show.queryKey(), onClose);
  const unblock = useMutation(trpc.blocks.unblock.mutationOptions(options));
  const disallow = useMutation(trpc.blocks.disallow.mutationOptions(options));
  const lift = verb === "unblock" ? unblock : disallow;
  const send = (reason: string) => {
    const order = { host: sender.name, kind: sender.kind, reason, previewId: preview.data?.previewId };
    return lift.mutateAsync(order, { onError: () => void preview.refetch() });
  };
  return (
    <ReasonDialog
      title={title}
      description={<Effects preview={preview} />}
      action={button}
      {...afterPreview(preview)}
      onSend={send}
      onClose={onClose}
      after={<CommandLine command={liftCommand(verb, sender)} />}
    />
  );
}
