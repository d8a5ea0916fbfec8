"use client";
/** What happened, what the system did and what the user should do, followed by the causes in order. */
import { useMutation } from "@tanstack/react-query";
import Link from "next/link";
import { useState } from "react";
import { severityTones } from "@/features/overview/event-text";
import { problemOf } from "@/live/problem";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { IncidentGroup } from "@/live/types";
import { formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Button, buttonClasses } from "@/ui/button";
import { useNow } from "@/ui/clock";
import { PlainLink } from "@/ui/link";
import { Badge, Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { SilenceDialog } from "../alerts/silence-dialog";
import { usePermission } from "../shell/use-permission";

export function IncidentEntry({ incident }: { incident: IncidentGroup }) {
  const { incidentId, title, did, asks, path, severity, closedAt, end, causes, moreCauses } = incident;
  const isOpen = closedAt === null;
  return (
    <li className="grid gap-x-6 gap-y-2 py-4 md:grid-cols-[200px_minmax(0,1fr)]">
      <div className="flex flex-col items-start gap-1">
        {isOpen ? <Badge tone={severityTones[severity]}>Open</Badge> : <Status tone="good">Resolved</Status>}
        <Lasting incident={incident} />
      </div>
      <div className="min-w-0">
        <h2 className="break-words font-semibold">
          <PlainLink href={`/incidents/${incidentId}`}>{inert(title)}</PlainLink>
        </h2>
        <p className="mt-0.5 break-words text-ink-soft">
          {inert(did)} {isOpen ? <span className="text-ink">{asks}</span> : sentenceOf(inert(end ?? ""))}
        </p>
        {isOpen && (
          <div className="mt-2 flex flex-wrap items-center gap-2">
            {asks !== null && (
              <Link href={path} className={buttonClasses("primary", "sm")}>
                Review
              </Link>
            )}
            <Acknowledge incident={incident} />
            <Silence incident={incident} />
          </div>
        )}
        <ol aria-label="Causes" className="mt-2 flex flex-col gap-0.5 text-ink-soft">
          {causes.map(({ number, at, text }) => (
            <li key={number} className="flex gap-3">
              <Time iso={at} className="text-ink-faint text-xs leading-5" />
              <span className="min-w-0 break-words">{inert(text)}</span>
            </li>
          ))}
          {moreCauses > 0 && <li className="text-ink-faint">and {moreCauses} more</li>}
        </ol>
      </div>
    </li>
  );
}

/** "confirmed by Ada" → "Confirmed by Ada." Names of servers stay as they are. */
const sentenceOf = (end: string): string =>
  /^[a-z]+ /.test(end) ? `${end.charAt(0).toUpperCase()}${end.slice(1)}.` : `${end}.`;

function Lasting({ incident: { openedAt, closedAt } }: { incident: IncidentGroup }) {
  const nowMs = useNow();
  const endMs = closedAt === null ? nowMs : Date.parse(closedAt);
  const lasted = endMs === null ? null : formatDuration(Math.max(0, endMs - Date.parse(openedAt)));
  return (
    <span className="text-ink-faint text-xs">
      <Time iso={openedAt} />
      {lasted !== null && ` · ${closedAt === null ? "for" : "lasted"} ${lasted}`}
    </span>
  );
}

function Acknowledge({ incident: { incidentId, acknowledgedBy } }: { incident: IncidentGroup }) {
  const trpc = useTRPC();
  const mayAcknowledge = usePermission("incident.acknowledge");
  const acknowledge = useMutation(trpc.incidents.acknowledge.mutationOptions(useRefresh(trpc.incidents.pathKey())));
  if (acknowledgedBy !== null) return <span className="text-ink-soft">Acknowledged by {inert(acknowledgedBy)}</span>;
  if (!mayAcknowledge) return null;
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

function Silence({ incident: { subjects, silencedUntil } }: { incident: IncidentGroup }) {
  const maySilence = usePermission("alert.silence");
  const [isAsked, setAsked] = useState(false);
  if (silencedUntil !== null)
    return (
      <span className="text-ink-soft">
        Silenced until <Time iso={silencedUntil} />
      </span>
    );
  if (!maySilence) return null;
  return (
    <>
      <Button size="sm" onClick={() => setAsked(true)}>
        Silence…
      </Button>
      {isAsked && <SilenceDialog name={subjects[0] ?? ""} onClose={() => setAsked(false)} />}
    </>
  );
}
