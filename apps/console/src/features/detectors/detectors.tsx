"use client";
/** Intrusion detection systems of the nodes: what they found, and which of their files are followed. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { DetectorStatus, Suspicion } from "@/live/types";
import { formatBytes, formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { ErrorText } from "@/ui/error-text";
import { ConfirmButton } from "@/ui/forms/confirm";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Empty, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago, Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { ClearDialog } from "./clear-dialog";
import { FollowDialog } from "./follow-dialog";
import { tools } from "./tools";

export function useDetectors() {
  const trpc = useTRPC();
  return useQuery({ ...trpc.detectors.show.queryOptions(), refetchInterval: beatMs });
}

export function Detectors({ className }: { className?: string }) {
  const { data, error } = useDetectors();
  const mayFollow = usePermission("alert.configure");

  return (
    <Section
      id="detectors"
      title="Intrusion detection"
      className={className ?? ""}
      aside={
        mayFollow && (
          <DialogButton size="sm" dialog={(close) => <FollowDialog onClose={close} />}>
            Follow a file…
          </DialogButton>
        )
      }
    >
      {data === undefined ? (
        <Unavailable error={error} what="the findings" />
      ) : (
        <div className="flex flex-col gap-3">
          {data.suspicions.length > 0 && <Suspicions suspicions={data.suspicions} />}
          {data.feeds.length === 0 ? (
            <Empty title="No intrusion detection system is connected">
              Findings of AIDE, auditd, Falco, Suricata and Wazuh put their node under suspicion. No server is stopped
              automatically.
            </Empty>
          ) : (
            <FeedsTable feeds={data.feeds} mayEnd={mayFollow} />
          )}
        </div>
      )}
    </Section>
  );
}

function Suspicions({ suspicions }: { suspicions: readonly Suspicion[] }) {
  const mayClear = usePermission("incident.acknowledge");
  return (
    <Table label="Suspicions" stacks>
      <Head titles={["Node", "Finding", "Since", { unseen: "Action" }]} />
      <tbody>
        {suspicions.map(({ node, title, severity, since, findings, previewId }) => (
          <Row key={`${node} ${title}`} className="align-top">
            <RowHeader className="whitespace-nowrap">
              <Status tone={severity === "warning" ? "bad" : "warn"}>{node}</Status>
            </RowHeader>
            <Cell className="min-w-64 break-words">
              {inert(title)}
              <details className="mt-0.5">
                <summary className="cursor-pointer text-ink-faint text-xs">All findings</summary>
                <ul className="mt-1 whitespace-pre-line font-mono text-xs">
                  {findings.map(({ at, text }) => (
                    <li key={`${at} ${text}`} className="break-all">
                      {inert(text)}
                    </li>
                  ))}
                </ul>
              </details>
            </Cell>
            <Cell data-label="Since">
              <Time iso={since} />
            </Cell>
            <Cell className="text-right">
              {mayClear && (
                <DialogButton
                  size="sm"
                  aria-label={`Clear the suspicion of ${node}`}
                  dialog={(close) => <ClearDialog node={node} previewId={previewId} onClose={close} />}
                >
                  Clear…
                </DialogButton>
              )}
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function FeedsTable({ feeds, mayEnd }: { feeds: readonly DetectorStatus[]; mayEnd: boolean }) {
  const trpc = useTRPC();
  const unfollow = useMutation(trpc.detectors.unfollow.mutationOptions(useRefresh(trpc.detectors.pathKey())));
  return (
    <>
      <Table label="Followed files" stacks>
        <Head titles={["Node", "Tool", "File", "State", "Last line", { unseen: "Action" }]} />
        <tbody>
          {feeds.map((feed) => (
            <Row key={feed.feedId}>
              <RowHeader className="whitespace-nowrap">{feed.node}</RowHeader>
              <Cell>{tools[feed.detector].title}</Cell>
              <Cell className="break-all font-mono text-xs">{inert(feed.file)}</Cell>
              <Cell className="max-w-80">
                <FeedState feed={feed} />
              </Cell>
              <Cell data-label="Last line">
                {feed.lastLineAt === null ? "none yet" : <Ago iso={feed.lastLineAt} />}
              </Cell>
              <Cell className="text-right">
                {mayEnd && (
                  <ConfirmButton
                    size="sm"
                    aria-label={`Stop following ${feed.file} on ${feed.node}`}
                    disabled={unfollow.isPending}
                    question="Stop following this log?"
                    consequence={`Findings in ${inert(feed.file)} on ${feed.node} no longer open incidents.`}
                    action="Stop following"
                    onConfirm={() => unfollow.mutate({ feedId: feed.feedId })}
                  >
                    Stop following
                  </ConfirmButton>
                )}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
      <ErrorText error={unfollow.error} />
    </>
  );
}

function FeedState({ feed: { problem, lines, unreadable, lastUnreadable, skippedBytes } }: { feed: DetectorStatus }) {
  if (problem !== null)
    return (
      <Status tone="warn" wrap>
        <span className="break-words">Cannot be read: {inert(problem)}</span>
      </Status>
    );
  if (skippedBytes > 0)
    return (
      <Status tone="warn" wrap>
        Rate limit reached: {formatBytes(skippedBytes)} skipped
      </Status>
    );
  // A file from another tool, or in another format, would never produce a finding.
  if (unreadable > 0)
    return (
      <>
        <Status tone="warn" wrap>
          {formatCount(unreadable)} of {formatCount(lines)} lines could not be parsed
        </Status>
        {lastUnreadable !== undefined && (
          <p className="mt-0.5 break-all font-mono text-ink-faint text-xs">Last: {inert(lastUnreadable)}</p>
        )}
      </>
    );
  return <Status tone="good">Followed</Status>;
}
