"use client";
/** The backup schedule and the most recent backups. The schedule is set on the command line. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatBytes, formatDuration, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { type Fact, Facts } from "@/ui/facts";
import { CommandLine } from "@/ui/hash";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago, Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";

type Backups = Answers["backups"]["show"];

export function BackupsPanel() {
  const { data, error } = useQuery({ ...useTRPC().backups.show.queryOptions(), refetchInterval: beatMs });
  return (
    <>
      <PageHeader
        title="Backups"
        sentence="A backup counts as good once it has been read back and verified. The schedule is set on the command line."
      />
      {data === undefined ? (
        <Unavailable error={error} what="the backups" />
      ) : (
        <>
          {data.failure !== null && (
            <Banner tone="bad" title="The last scheduled backup failed" className="mb-4">
              <span className="whitespace-pre-line break-words">{inert(data.failure)}</span>
            </Banner>
          )}
          {data.isOverdue && <Banner tone="bad" title="The scheduled backup is overdue" className="mb-4" />}
          <Facts facts={[["Last good backup", lastGood(data)], ...scheduleFacts(data)]} />
          <Section id="recent" title="Recent backups" className="mt-6">
            {data.history.length === 0 ? <Empty title="No backups yet" /> : <History runs={data.history} />}
          </Section>
        </>
      )}
      <div className="mt-6 max-w-xl">
        <CommandLine command="npx redoubt backup schedule --at 02:30 --folder /mnt/backups/redoubt" />
      </div>
    </>
  );
}

const lastGood = ({ lastGoodAt }: Backups) =>
  lastGoodAt === null ? <Status tone="warn">None</Status> : <Ago iso={lastGoodAt} />;

function scheduleFacts({ schedule, nextAt, isRunning }: Backups): Fact[] {
  if (schedule === null) return [["Schedule", "None"]];
  const { intervalSeconds, dailyAt, folder, keep, keyFile } = schedule;
  return [
    [
      "Schedule",
      intervalSeconds === null ? `Daily at ${dailyAt} UTC` : `Every ${formatDuration(intervalSeconds * 1000)}`,
    ],
    ["Next backup", isRunning || nextAt === null ? "Running now" : <Time key="next" iso={nextAt} />],
    ["Folder", inert(folder)],
    ["Retention", plural(keep, "backup")],
    ["Encryption", keyFile === null ? "Off" : `Key file ${inert(keyFile)}`],
  ];
}

function History({ runs }: { runs: Backups["history"] }) {
  return (
    <Table label="Recent backups">
      <Head titles={["Started", "Kind", "File", { figures: "Size" }, { figures: "Duration" }, "Result"]} />
      <tbody>
        {runs.map(({ id, startedAt, endedAt, action, isScheduled, file, bytes, error, warnings }) => (
          <Row key={id}>
            <RowHeader>
              <Time iso={startedAt} />
            </RowHeader>
            <Cell>{action === "backup.restore" ? "Restore" : isScheduled ? "Scheduled" : "Manual"}</Cell>
            <Cell className="min-w-48 break-all font-mono text-xs">{inert(file)}</Cell>
            <Cell numeric className="whitespace-nowrap">
              {error === null ? formatBytes(bytes) : "–"}
            </Cell>
            <Cell numeric className="whitespace-nowrap">
              {formatDuration(Math.max(0, Date.parse(endedAt) - Date.parse(startedAt)))}
            </Cell>
            <Cell className="min-w-48">
              <Status tone={error !== null ? "bad" : warnings.length > 0 ? "warn" : "good"} wrap>
                {inert(error === null ? ["Verified", ...warnings].join("; ") : `Failed: ${error}`)}
              </Status>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
