"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { XmppSender } from "@/live/types";
import { TextField } from "@/ui/field";
import { useForm } from "@/ui/forms/use-form";
import { SenderDialog } from "./sender-dialog";

export function XmppDialog({ sender, onClose }: { sender: XmppSender | null; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const form = useForm({ account: sender?.account ?? "", password: "", server: sender?.server ?? "" });
  const save = useMutation(
    trpc.senders.setXmpp.mutationOptions({
      onSuccess(senders) {
        queryClient.setQueryData(trpc.senders.show.queryKey(), senders);
        if (!senders.xmpp?.problem) onClose();
      },
    }),
  );
  return (
    <SenderDialog
      title="XMPP account"
      description="The account that sends alerts and receives replies. Use a dedicated account."
      onClose={onClose}
      form={form}
      onSend={({ account, password, server }) =>
        save.mutateAsync({ account, server: server.trim() || null, password: password || undefined })
      }
      onRemove={sender === null ? undefined : () => save.mutateAsync(null)}
      objection={save.data?.xmpp?.problem}
    >
      <div className="grid items-start gap-4 sm:grid-cols-2">
        <TextField
          label="Account"
          placeholder="redoubt@example.org"
          autoComplete="off"
          spellCheck={false}
          {...form.field("account", { required: true })}
        />
        <TextField
          label="Password"
          type="password"
          hint={sender === null ? undefined : "Leave empty to keep the current one."}
          autoComplete="new-password"
          {...form.field("password", { required: sender === null })}
        />
      </div>
      <TextField
        label="Server"
        placeholder="xmpps://xmpp.example.org:5223"
        hint="Leave empty to look it up in DNS."
        autoComplete="off"
        spellCheck={false}
        {...form.field("server")}
      />
    </SenderDialog>
  );
}
