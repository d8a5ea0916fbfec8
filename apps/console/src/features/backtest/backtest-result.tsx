"use client";
/** The progress and the matches of a backtest, of a rule or of a signature. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Hash } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { ProgressBar } from "@/ui/progress";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";

type Backtest = Answers["backtests"]["get"];

const pollMs = 400;
const figure = (count: number): string => count.toLocaleString("en-US");

/** Polls while the backtest runs. */
function useBacktest(backtestId: string) {
  return useQuery({
    ...useTRPC().backtests.get.queryOptions({ backtestId }),
    refetchInterval: ({ state: { data, error } }) => {
      const isGone = error !== null && problemOf(error).isMissing;
      return !isGone && (data?.state ?? "running") === "running" && pollMs;
    },
  });
}

export function BacktestResult({ backtestId }: { backtestId: string }) {
  const { data, error, refetch } = useBacktest(backtestId);
  const cancel = useMutation(useTRPC().backtests.cancel.mutationOptions({ onSuccess: () => void refetch() }));
  if (data === undefined || (error !== null && data.state === "running"))
    return <Unavailable error={error} what="the backtest" />;
  const { state, verified, quarantined, evaluationErrors, firstEvaluationError } = data;
  const [done, total] = [verified.scanned + quarantined.scanned, verified.total + quarantined.total];
  return (
    <div className="flex flex-col gap-3">
      {state === "running" ? (
        <div className="flex items-center gap-3">
          <div className="min-w-0 flex-1">
            <ProgressBar label="Backtest" done={done} total={Math.max(1, total)} />
          </div>
          <span className="text-ink-soft text-xs">
            {figure(done)} of {figure(total)} requests
          </span>
          <Button size="sm" disabled={cancel.isPending} onClick={() => cancel.mutate({ backtestId })}>
            Cancel backtest
          </Button>
        </div>
      ) : (
        <Conclusion backtest={data} />
      )}
      {cancel.error && <Banner tone="bad" title={problemOf(cancel.error).sentence} urgent />}
      {evaluationErrors > 0 && (
        <Banner tone="warn" title={`Failed evaluations: ${figure(evaluationErrors)}`}>
          The first was at {inert(firstEvaluationError ?? "")}.
        </Banner>
      )}
      <Matches kind="verified" tally={verified} path="/requests" />
      <Matches kind="quarantined" tally={quarantined} path="/quarantine" />
    </div>
  );
}

function Conclusion({ backtest: { state, error, verified } }: { backtest: Backtest }) {
  if (state === "failed") return <Banner tone="bad" title={`The backtest failed. ${error}`} urgent />;
  if (state === "cancelled")
    return <Banner tone="idle" title="The backtest was cancelled; these results are partial." />;
  if (verified.scanned === 0)
    return <Banner tone="warn" title="No verified requests are logged, so false positives cannot be ruled out." />;
  if (verified.matched === 0) return <Banner tone="good" title="No verified request matches." />;
  return (
    <Banner tone="warn" title="Some verified requests match.">
      They passed their acceptance tests, so each is a false positive or an attack that the tests missed.
    </Banner>
  );
}

function Matches({ kind, tally, path }: { kind: string; tally: Backtest["verified"]; path: string }) {
  const { matched, scanned, senders, since, matches } = tally;
  return (
    <div className="flex flex-col gap-1.5">
      <p>
        <span className="font-medium">
          {figure(matched)} of {figure(scanned)} {kind} requests match
        </span>
        <span className="text-ink-soft">
          {matched > 0 && `, from ${figure(senders)} ${senders === 1 ? "sender" : "senders"}`}
          {since !== null && (
            <>
              {" "}
              (since <Time iso={since} />)
            </>
          )}
          .{matched > matches.length && ` The newest ${matches.length} are listed.`}
        </span>
      </p>
      {matches.length > 0 && (
        <Table label={`Matching ${kind} requests`} className="max-h-64 overflow-y-auto">
          <Head titles={["Request", "Time", "Operation", "Client", "Address"]} />
          <tbody>
            {matches.map(({ requestId, at, operation, client, address }) => (
              <Row key={requestId}>
                <RowHeader>
                  <NameLink href={`${path}/${requestId}`}>
                    <Hash value={requestId} />
                  </NameLink>
                </RowHeader>
                <Cell>
                  <Time iso={at} />
                </Cell>
                <Cell>{inert(operation)}</Cell>
                <Cell>{inert(client)}</Cell>
                <Cell>{inert(address)}</Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
    </div>
  );
}
