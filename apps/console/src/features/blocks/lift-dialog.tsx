"use client";
/** Unblocks one name, or removes it from the allow list. The manager supplies the effects. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { CommandLine } from "@/ui/hash";
import { Effects } from "../quarantine/preview";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";
import { liftCommand, nameOf, type Sender } from "./words";

export interface Lifting {
  verb: "unblock" | "disallow";
  sender: Sender;
}

export function LiftDialog({ lifting, onClose }: { lifting: Lifting; onClose: () => void }) {
  const { verb, sender } = lifting;
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const reason = useReason();
  const preview = useQuery({
    ...trpc.hosts.preview.queryOptions({ verb, host: sender.name, kind: sender.kind }),
    retry: false,
    gcTime: 0,
  });
  const [button, title] =
    verb === "unblock"
      ? ["Unblock", `Unblock ${nameOf(sender)}`]
      : ["Remove", `Remove ${nameOf(sender)} from the allow list`];
  const options = {
    onSuccess: onClose,
    onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.hosts.blocks.queryKey() }),
  };
  const unblock = useMutation(trpc.hosts.unblock.mutationOptions(options));
  const disallow = useMutation(trpc.hosts.disallow.mutationOptions(options));
  const lift = verb === "unblock" ? unblock : disallow;
  const send = () => {
    if (reason.isGiven()) lift.mutate({ host: sender.name, kind: sender.kind, reason: reason.text });
  };
  return (
    <FormDialog
      title={title}
      description={<Effects preview={preview} />}
      action={button}
      sending={lift}
      onSend={send}
      onClose={onClose}
      after={<CommandLine command={liftCommand(verb, sender)} />}
    >
      <ReasonField reason={reason} />
    </FormDialog>
  );
}
