"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { ConsoleReach } from "@/live/types";
import { TextField } from "@/ui/field";
import { wordsOf } from "@/ui/forms/fields";
import { useForm } from "@/ui/forms/use-form";
import { SenderDialog } from "./sender-dialog";

/** If the page was opened at a non-local address, that address is the one to propose. */
function addressToPropose({ url, isLocal }: ConsoleReach): string {
  const { origin, hostname } = window.location;
  if (!isLocal) return url;
  return hostname === "localhost" || hostname.startsWith("127.") ? "" : origin;
}

export function ConsoleAddressDialog({ reach, onClose }: { reach: ConsoleReach; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const form = useForm({ url: addressToPropose(reach), trustedProxies: reach.trustedProxies.join(", ") });
  const save = useMutation(
    trpc.senders.nameConsole.mutationOptions({
      onSuccess(found) {
        queryClient.setQueryData(trpc.senders.console.queryKey(), found);
        if (found.problem === null) onClose();
      },
    }),
  );
  return (
    <SenderDialog
      title="Console address"
      description="The public URL of this console. Alerts link to it, and log-ins are accepted from it."
      action="Save"
      form={form}
      onSend={({ url, trustedProxies }) =>
        save.mutateAsync({ url: url.trim() || null, trustedProxies: wordsOf(trustedProxies) })
      }
      onClose={onClose}
      objectionTitle="Saved, but the cluster cannot reach the console at this URL"
      objection={save.data?.problem && `${save.data.problem}. You can ignore this if users can open it.`}
    >
      <TextField
        label="URL"
        placeholder="https://redoubt.example.org"
        hint="Leave empty to use the local address, which works only on this machine."
        autoComplete="off"
        spellCheck={false}
        inputMode="url"
        {...form.field("url")}
      />
      <TextField
        label="Trusted proxies"
        placeholder="10.0.0.5, 192.168.1.0/24"
        hint="Load balancers in front of the proxy on this machine. Without them, everyone behind one shares its address and its log-in rate limit."
        autoComplete="off"
        spellCheck={false}
        {...form.field("trustedProxies")}
      />
    </SenderDialog>
  );
}
