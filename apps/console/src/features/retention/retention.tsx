"use client";
/** How fast the disks fill, and the limits on the history that the cluster keeps. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatBytes, formatCount, formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { type Fact, Facts } from "@/ui/facts";
import { DialogButton } from "@/ui/forms/dialog-host";
import { NameLink } from "@/ui/link";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { LongActions } from "../shell/long-actions";
import { usePermission } from "../shell/use-permission";
import { PolicyDialog } from "./policy-dialog";

type Retention = Answers["retention"]["show"];
type Disk = Retention["disks"][number];

const URGENT_DAYS = 7;
const SOON_DAYS = 30;

const useRetention = () => useQuery({ ...useTRPC().retention.show.queryOptions(), refetchInterval: beatMs });

export function RetentionPolicy({ className }: { className: string }) {
  const { data, error } = useRetention();
  const mayChange = usePermission("retention.manage");

  return (
    <Section
      id="retention"
      title="Retention"
      className={className}
      aside={
        mayChange &&
        data && (
          <DialogButton
            size="sm"
            action="retention"
            dialog={(close) => <PolicyDialog retention={data} onClose={close} />}
          >
            Change limits…
          </DialogButton>
        )
      }
    >
      <LongActions kind="horizon" />
      {data === undefined ? (
        <Unavailable error={error} what="the retention policy" />
      ) : (
        <div className="flex flex-col gap-3">
          <Problems retention={data} />
          <Facts facts={policyFacts(data)} />
        </div>
      )}
    </Section>
  );
}

export function DiskUse() {
  const { data } = useRetention();
  if (data === undefined) return null;
  return (
    <>
      <Section id="disks" title="Disks" aside="including other programs’ files">
        <Disks disks={data.disks} />
      </Section>
      <Section id="replicas" title="Replicas" aside="history before compression">
        <Replicas replicas={data.replicas} />
      </Section>
    </>
  );
}

function Problems({ retention: { problem, hold, replicas } }: { retention: Retention }) {
  return (
    <>
      {problem !== null && <Banner tone="bad" title={problem} />}
      {replicas.map(
        ({ server, problem }) =>
          problem !== null && (
            <Banner key={server} tone="bad" title={`Retention fails on ${server}`}>
              <span className="block break-words first-letter:uppercase">{inert(problem)}</span>
            </Banner>
          ),
      )}
      {hold !== null && (
        <Banner tone={hold.reason === "idempotency-window" ? "idle" : "warn"} title="History is kept beyond its limit">
          <span className="break-words">{inert(hold.text)}</span>{" "}
          {hold.path !== null && <NameLink href={hold.path}>Review</NameLink>}
        </Banner>
      )}
    </>
  );
}

function policyFacts({ policy, horizon, movingTo, replicas, erasureDelayMs }: Retention): Fact[] {
  const { maxAgeMs, maxBytes, archiveFolder } = policy;
  const withoutHorizon = replicas.some(({ horizonSlot }) => horizonSlot) ? "Not known yet" : "All of it";
  return [
    ["Age limit", maxAgeMs === null ? "None" : formatDuration(maxAgeMs)],
    ["Size limit", maxBytes === null ? "None" : `${formatBytes(maxBytes)} per replica`],
    ["Archive folder", archiveFolder === null ? "None" : inert(archiveFolder)],
    [
      "History kept",
      <span key="horizon">
        {horizon === null ? (
          withoutHorizon
        ) : (
          <>
            Since <Time iso={horizon.at} />
          </>
        )}
        {movingTo !== null && <span className="text-ink-soft">; the next snapshot is being written</span>}
      </span>,
    ],
    [
      "Deleted accounts",
      <NameLink key="erasure" href="/erasure">
        {erasureDelayMs === null ? "Erased on request" : `Erased after ${formatDuration(erasureDelayMs)}`}
      </NameLink>,
    ],
  ];
}

/** A cluster's first minutes say little about the days to come. */
const MEASURED_MS_MIN = 30 * 60_000;

const size = (bytes: number | null): string => (bytes === null ? "–" : formatBytes(bytes));

function Disks({ disks }: { disks: readonly Disk[] }) {
  return (
    <Table label="Disks" stacks>
      <Head
        titles={[
          "Nodes",
          { figures: "Used" },
          { figures: "Free" },
          { figures: "Growth per day" },
          { figures: "Measured over" },
          "Days until full",
        ]}
      />
      <tbody>
        {disks.map((disk) => (
          <Row key={disk.nodes.join()}>
            <RowHeader>{disk.nodes.join(", ")}</RowHeader>
            <Cell numeric data-label="Used">
              {size(disk.usedBytes)}
            </Cell>
            <Cell numeric data-label="Free">
              {size(disk.freeBytes)}
            </Cell>
            <Cell numeric data-label="Growth per day">
              {size(disk.bytesPerDay === null ? null : Math.max(0, disk.bytesPerDay))}
            </Cell>
            <Cell numeric data-label="Measured over">
              {disk.bytesPerDay === null ? "–" : formatDuration(disk.measuredMs)}
            </Cell>
            <Cell data-label="Days until full">
              <DaysUntilFull disk={disk} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function DaysUntilFull({ disk: { bytesPerDay, measuredMs, daysUntilFull: days } }: { disk: Disk }) {
  if (bytesPerDay !== null && bytesPerDay <= 0) return <Status tone="good">Not growing</Status>;
  if (days === null) return <Status tone="idle">Not measured yet</Status>;
  if (measuredMs < MEASURED_MS_MIN && days >= 1) return <Status tone="idle">Too early to tell</Status>;
  return (
    <Status tone={days < URGENT_DAYS ? "bad" : days < SOON_DAYS ? "warn" : "good"}>
      {days < 1 ? "Less than 1" : formatCount(Math.floor(days))}
    </Status>
  );
}

function Replicas({ replicas }: { replicas: Retention["replicas"] }) {
  return (
    <Table label="Replicas" stacks>
      <Head
        titles={[
          "Replica",
          "Node",
          { figures: "History" },
          { figures: "Snapshot" },
          { figures: "Segments to archive" },
        ]}
      />
      <tbody>
        {replicas.map(({ server, node, historyBytes, snapshotBytes, unarchivedSegments }) => (
          <Row key={server}>
            <RowHeader>
              <NameLink href={`/servers/${server}`}>{server}</NameLink>
            </RowHeader>
            <Cell data-label="Node">{node}</Cell>
            <Cell numeric data-label="History">
              {size(historyBytes)}
            </Cell>
            <Cell numeric data-label="Snapshot">
              {size(snapshotBytes || null)}
            </Cell>
            <Cell numeric data-label="Segments to archive">
              {unarchivedSegments === null ? "–" : formatCount(unarchivedSegments)}
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
