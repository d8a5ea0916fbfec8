"use client";
/** All servers, and their rejuvenation. A process's age bounds how long an intruder could have hidden in it. */
import type { ClusterServer, NodeDetail } from "@/live/types";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Section } from "@/ui/page";
import { LongActions } from "../shell/long-actions";
import { usePermission } from "../shell/use-permission";
import { LastRound } from "./last-round";
import { RenewDialog } from "./renew-dialog";
import { isFailing, ServerActions } from "./server-actions";
import { ServersTable } from "./servers-table";

export function Servers({
  nodes,
  stale,
  className,
}: {
  nodes: readonly NodeDetail[];
  stale: boolean;
  className: string;
}) {
  const mayRenew = usePermission("server.renew");
  const mayAct = usePermission("server.end") || mayRenew;
  const actionsOf = (server: ClusterServer) =>
    server.stopped || isFailing(server) ? (
      <ServerActions server={server} size="sm" />
    ) : (
      mayRenew && (
        <DialogButton
          size="sm"
          look="ghost"
          className="h-6!"
          aria-label={`Rejuvenate ${server.name}`}
          dialog={(close) => <RenewDialog servers={[server.name]} onClose={close} />}
        >
          Rejuvenate…
        </DialogButton>
      )
    );
  return (
    <Section
      id="servers"
      title="Servers"
      className={className}
      aside={
        mayRenew && (
          <DialogButton size="sm" action="rejuvenate" dialog={(close) => <RenewDialog servers={[]} onClose={close} />}>
            Rejuvenate all…
          </DialogButton>
        )
      }
    >
      <LongActions kind="rejuvenation" />
      <LastRound />
      <ServersTable nodes={nodes} stale={stale} actionsOf={mayAct ? actionsOf : undefined} />
      <p className="mt-1.5 text-ink-faint text-xs">
        Rejuvenation replaces a process by a clean one, so an undetected intruder stays no longer than the process.
      </p>
    </Section>
  );
}
