"use client";
/** Each process's age, which bounds how long an intruder could have hidden in it, and when it will be replaced. */
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { ServerAge } from "@/live/types";
import { formatDuration } from "@/text/format";
import { Button } from "@/ui/button";
import { useNow } from "@/ui/clock";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { LongActions } from "../shell/long-actions";
import { usePermission } from "../shell/use-permission";
import { LastRound } from "./last-round";
import { RenewDialog } from "./renew-dialog";

const byAge = (one: ServerAge, other: ServerAge): number =>
  (one.startedAt ?? "9") < (other.startedAt ?? "9") ? -1 : 1;

export function Rejuvenation() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.servers.ages.queryOptions(), refetchInterval: beatMs });
  const mayRenew = usePermission("server.renew");
  /** Server names; empty means all. */
  const [renewing, setRenewing] = useState<readonly string[] | null>(null);
  return (
    <Section
      id="rejuvenation"
      title="Rejuvenation"
      className="mt-6"
      aside={
        mayRenew && (
          <Button size="sm" onClick={() => setRenewing([])}>
            Rejuvenate all…
          </Button>
        )
      }
    >
      <p className="mb-2 max-w-3xl text-ink-soft">
        Rejuvenation replaces a process by a clean one, so an undetected intruder stays no longer than the age of the
        process.
      </p>
      <LongActions kind="rejuvenation" />
      <LastRound />
      {data === undefined ? (
        <Unavailable error={error} what="the ages of the processes" />
      ) : (
        <Table label="Rejuvenation" stacks>
          <Head titles={["Process", "Started", "Age", "Next due", "Status", mayRenew && { unseen: "Action" }]} />
          <tbody>
            {data.toSorted(byAge).map((age) => (
              <AgeRow key={age.name} age={age} onRenew={mayRenew ? () => setRenewing([age.name]) : undefined} />
            ))}
          </tbody>
        </Table>
      )}
      {renewing !== null && <RenewDialog servers={renewing} onClose={() => setRenewing(null)} />}
    </Section>
  );
}

function AgeRow({ age, onRenew }: { age: ServerAge; onRenew: (() => void) | undefined }) {
  const { name, startedAt, dueAt, renewal } = age;
  const nowMs = useNow();
  return (
    <Row className="hover:bg-hover/60">
      <RowHeader className="whitespace-nowrap">{name}</RowHeader>
      <Cell data-label="Started">{startedAt === null ? "not running" : <Time iso={startedAt} />}</Cell>
      <Cell data-label="Age">
        {startedAt !== null && nowMs !== null && formatDuration(Math.max(0, nowMs - Date.parse(startedAt)))}
      </Cell>
      <Cell data-label="Next due">{dueAt === null ? "on request" : <Time iso={dueAt} />}</Cell>
      <Cell data-label="Status" className="min-w-44 max-w-96 break-words text-ink-soft">
        {renewal ?? "not due"}
      </Cell>
      {onRenew !== undefined && (
        <Cell className="text-right">
          <Button size="sm" aria-label={`Rejuvenate ${name}`} onClick={onRenew}>
            Rejuvenate…
          </Button>
        </Cell>
      )}
    </Row>
  );
}
