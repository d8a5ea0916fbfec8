"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { ConsoleReach } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { TextField } from "@/ui/field";
import { FormDialog } from "../shell/form-dialog";

/** If the page was opened at a non-local address, that address is the one to propose. */
function addressToPropose({ url, isLocal }: ConsoleReach): string {
  const { origin, hostname } = window.location;
  if (!isLocal) return url;
  return hostname === "localhost" || hostname.startsWith("127.") ? "" : origin;
}

export function ConsoleAddressDialog({ reach, onClose }: { reach: ConsoleReach; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [url, setUrl] = useState(() => addressToPropose(reach));
  const [proxies, setProxies] = useState(reach.trustedProxies.join(", "));
  const trustedProxies = proxies.split(/[\s,]+/).filter((network) => network !== "");
  const save = useMutation(
    trpc.senders.nameConsole.mutationOptions({
      onSuccess(found) {
        queryClient.setQueryData(trpc.senders.console.queryKey(), found);
        if (found.problem === null) onClose();
      },
    }),
  );
  const objection = save.data?.problem;
  return (
    <FormDialog
      title="Console address"
      description="The public URL of this console. Alerts link to it, and log-ins are accepted from it."
      action={save.isPending ? "Checking…" : "Save"}
      sending={save}
      onSend={() => save.mutate({ url: url.trim() === "" ? null : url.trim(), trustedProxies })}
      onClose={onClose}
      leave={objection ? "Close" : "Cancel"}
    >
      {(problems) => (
        <>
          <TextField
            label="URL"
            placeholder="https://redoubt.example.org"
            hint="Leave empty to use the local address, which works only on this machine."
            value={url}
            autoComplete="off"
            spellCheck={false}
            inputMode="url"
            onChange={(event) => setUrl(event.target.value)}
            error={problems.url}
          />
          <TextField
            label="Trusted proxies"
            placeholder="10.0.0.5, 192.168.1.0/24"
            hint="Load balancers in front of the proxy on this machine. Without them, everyone behind one shares its address and its log-in rate limit."
            value={proxies}
            autoComplete="off"
            spellCheck={false}
            onChange={(event) => setProxies(event.target.value)}
            error={Object.entries(problems).find(([field]) => field.startsWith("trustedProxies"))?.[1]}
          />
          {objection && (
            <Banner tone="warn" title="Saved, but the cluster cannot reach the console at this URL" urgent>
              {inert(objection)}. You can ignore this if users can open it.
            </Banner>
          )}
        </>
      )}
    </FormDialog>
  );
}
