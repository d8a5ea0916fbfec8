"use client";
/** Requests clean processes for some or all servers. */
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { CommandLine } from "@/ui/hash";

export interface RenewDialogProps {
  /** Empty means all servers. */
  servers: readonly string[];
  onClose: () => void;
}

export function RenewDialog({ servers, onClose }: RenewDialogProps) {
  const trpc = useTRPC();
  const renew = useMutation(trpc.servers.renew.mutationOptions(useRefresh(trpc.servers.pathKey(), onClose)));
  const names = servers.join(" ");
  return (
    <ReasonDialog
      title={names === "" ? "Rejuvenate all processes" : `Rejuvenate ${servers.join(", ")}`}
      description="Each process is replaced by a clean one with a new certificate, one at a time. Temporary servers are added where a restart would leave no fault tolerance."
      action="Rejuvenate"
      onSend={(reason) => renew.mutateAsync({ servers: [...servers], reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt server rejuvenate ${names}`.trimEnd()} />}
    />
  );
}
