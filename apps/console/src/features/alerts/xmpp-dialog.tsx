"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { XmppSender } from "@/live/types";
import { TextField } from "@/ui/field";
import { SenderDialog } from "./sender-dialog";

export function XmppDialog({ sender, onClose }: { sender: XmppSender | null; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [account, setAccount] = useState(sender?.account ?? "");
  const [password, setPassword] = useState("");
  const [server, setServer] = useState(sender?.server ?? "");
  const save = useMutation(
    trpc.senders.setXmpp.mutationOptions({
      onSuccess(senders) {
        queryClient.setQueryData(trpc.senders.show.queryKey(), senders);
        if (!senders.xmpp?.problem) onClose();
      },
    }),
  );
  const given = { account, server: server.trim() === "" ? null : server.trim() };
  return (
    <SenderDialog
      title="XMPP account"
      description="The account that sends alerts and receives replies. Use a dedicated account."
      onClose={onClose}
      onSave={() => save.mutate({ ...given, ...(password !== "" && { password }) })}
      onRemove={sender === null ? undefined : () => save.mutate(null)}
      saving={save}
      objection={save.data?.xmpp?.problem ?? null}
    >
      {(fields) => (
        <>
          <div className="grid items-start gap-4 sm:grid-cols-2">
            <TextField
              label="Account"
              placeholder="redoubt@example.org"
              value={account}
              onChange={(event) => setAccount(event.target.value)}
              error={fields.account}
              autoComplete="off"
              spellCheck={false}
              required
            />
            <TextField
              label="Password"
              type="password"
              hint={sender === null ? undefined : "Leave empty to keep the current one."}
              value={password}
              onChange={(event) => setPassword(event.target.value)}
              error={fields.password}
              autoComplete="new-password"
              required={sender === null}
            />
          </div>
          <TextField
            label="Server"
            placeholder="xmpps://xmpp.example.org:5223"
            hint="Leave empty to look it up in DNS."
            value={server}
            onChange={(event) => setServer(event.target.value)}
            error={fields.server}
            autoComplete="off"
            spellCheck={false}
          />
        </>
      )}
    </SenderDialog>
  );
}
