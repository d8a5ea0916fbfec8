"use client";
/** What both the list and the page of an incident show. */
import { useMutation } from "@tanstack/react-query";
import { severityTones } from "@/features/overview/event-text";
import { problemOf } from "@/live/problem";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { IncidentGroup } from "@/live/types";
import { titleOf } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Badge, Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { SilenceDialog } from "../alerts/silence-dialog";
import { usePermission } from "../shell/use-permission";

export function Severity({ incident: { severity, closedAt } }: { incident: IncidentGroup }) {
  if (closedAt !== null) return <Status tone="good">Resolved</Status>;
  return <Badge tone={severityTones[severity]}>{titleOf(severity)}</Badge>;
}

/** Whoever acknowledges an incident owns it. */
export function Owner({ incident: { incidentId, acknowledgedBy, closedAt } }: { incident: IncidentGroup }) {
  const trpc = useTRPC();
  const mayAcknowledge = usePermission("incident.acknowledge");
  const acknowledge = useMutation(trpc.incidents.acknowledge.mutationOptions(useRefresh(trpc.incidents.pathKey())));
  if (acknowledgedBy !== null) return inert(acknowledgedBy);
  if (!mayAcknowledge || closedAt !== null) return <span className="text-ink-faint">No owner</span>;
  return (
    <>
      <Button size="sm" disabled={acknowledge.isPending} onClick={() => acknowledge.mutate({ incidentId })}>
        Acknowledge
      </Button>
      {acknowledge.isError && (
        <span role="alert" className="text-bad text-xs">
          {problemOf(acknowledge.error).sentence}
        </span>
      )}
    </>
  );
}

export function Silence({ incident: { subjects, silencedUntil } }: { incident: IncidentGroup }) {
  const maySilence = usePermission("alert.silence");
  if (silencedUntil !== null)
    return (
      <span className="text-ink-soft">
        Silenced until <Time iso={silencedUntil} />
      </span>
    );
  if (!maySilence) return null;
  return (
    <DialogButton size="sm" dialog={(close) => <SilenceDialog name={subjects[0] ?? ""} onClose={close} />}>
      Silence…
    </DialogButton>
  );
}
