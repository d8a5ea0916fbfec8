"use client";
/** What the list of clients and a client's own page share. */
import { useQuery } from "@tanstack/react-query";

import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { ClientAccount } from "@/live/types";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";
import { RevokeClientDialog, RotateKeyDialog } from "./client-dialogs";

export function useClients() {
  return useQuery({ ...useTRPC().clients.list.queryOptions(), refetchInterval: 3 * beatMs });
}

export const stateOf = ({ revokedAt, blocked }: ClientAccount) =>
  revokedAt !== null ? "revoked" : blocked ? "blocked" : "active";

const tones = { active: "good", blocked: "bad", revoked: "idle" } as const;

export function ClientState({ account }: { account: ClientAccount }) {
  return <Status tone={tones[stateOf(account)]}>{stateOf(account)}</Status>;
}

export function ClientKeys({ account: { revokedAt, previousKeyUntil } }: { account: ClientAccount }) {
  if (revokedAt !== null)
    return (
      <>
        revoked <Time iso={revokedAt} />
      </>
    );
  if (previousKeyUntil === null) return "1 key";
  return (
    <>
      2 keys; the previous one expires <Time iso={previousKeyUntil} />
    </>
  );
}

export function ClientActions({ account: { client, revokedAt }, size }: { account: ClientAccount; size: "sm" | "md" }) {
  const mayManage = usePermission("client.manage");

  if (!mayManage || revokedAt !== null) return null;
  return (
    <span className="flex justify-end gap-2">
      <DialogButton
        size={size}
        aria-label={`Rotate key of ${client}`}
        dialog={(close) => <RotateKeyDialog client={client} onClose={close} />}
      >
        Rotate key…
      </DialogButton>
      <DialogButton
        size={size}
        look="danger"
        aria-label={`Revoke ${client}`}
        dialog={(close) => <RevokeClientDialog client={client} onClose={close} />}
      >
        Revoke…
      </DialogButton>
    </span>
  );
}
