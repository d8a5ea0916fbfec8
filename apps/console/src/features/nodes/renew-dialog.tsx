"use client";
/** Requests clean processes for some or all servers. */
import { useMutation, useQueryClient } from "@tanstack/react-query";
import type { FormEvent } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { CommandLine } from "@/ui/hash";
import { ReasonField, useReason } from "../shell/reason-field";

export interface RenewDialogProps {
  /** Empty means all servers. */
  servers: readonly string[];
  onClose: () => void;
}

export function RenewDialog({ servers, onClose }: RenewDialogProps) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const reason = useReason();
  const { mutate, isPending, error } = useMutation(
    trpc.servers.renew.mutationOptions({
      onSuccess: onClose,
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.servers.pathKey() }),
    }),
  );
  const names = servers.join(" ");
  function submit(event: FormEvent) {
    event.preventDefault();
    if (reason.isGiven()) mutate({ servers: [...servers], reason: reason.text });
  }
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={names === "" ? "Rejuvenate all processes" : `Rejuvenate ${servers.join(", ")}`}
      description="Each process is replaced by a clean one with a new certificate, one at a time. Temporary servers are added where a restart would leave no fault tolerance."
    >
      <form onSubmit={submit} className="flex flex-col gap-4">
        <ReasonField reason={reason} />
        {error !== null && <Banner tone="bad" title={problemOf(error).sentence} urgent />}
        <div className="flex flex-wrap items-center justify-between gap-3">
          <Button onClick={onClose}>Cancel</Button>
          <Button look="primary" type="submit" disabled={isPending}>
            Rejuvenate
          </Button>
        </div>
        <CommandLine command={`npx redoubt server rejuvenate ${names}`.trimEnd()} />
      </form>
    </Dialog>
  );
}
