"use client";
/** Every attempt and shadow run, with each tester's verdict. */
import { addressOfServer } from "@/features/state-explorer/search";
import type { RequestHistory } from "@/live/types";
import { inert } from "@/text/inert";
import { PlainLink } from "@/ui/link";
import { Empty } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import type { Tone } from "@/ui/tone";
import { formatMs } from "./timeline";
import { hopTones } from "./words";

type Attempt = RequestHistory["attempts"][number];
type Test = RequestHistory["tests"][number];

const verdictTones: Record<Test["verdict"], Tone> = { passed: "good", failed: "bad", "could not run": "warn" };

export function AttemptsTable({ request: { attempts, tests, quarantine, log } }: { request: RequestHistory }) {
  const wasStopped = log === "L1" && (quarantine?.reason === "rule" || quarantine?.reason === "signature");
  if (attempts.length === 0 && wasStopped)
    return (
      <Empty title="It was never executed">It was stopped at admission, before it reached an execution server.</Empty>
    );
  if (attempts.length === 0) return <Empty title={log === "L3" ? "No attempt yet" : "No attempt is on record"} />;
  return (
    <Table label="Attempts" stacks>
      <Head titles={["Attempt", "Executed by", { figures: "After" }, "Verdicts", "Outcome"]} />
      <tbody>
        {attempts.map((attempt) => (
          <AttemptRow
            key={attempt.number}
            attempt={attempt}
            tests={tests.filter((test) => test.attempt === attempt.number)}
          />
        ))}
      </tbody>
    </Table>
  );
}

function AttemptRow({ attempt, tests }: { attempt: Attempt; tests: readonly Test[] }) {
  const { number, kind, executionServer, ms, alone, outcome, tone, failure, testers } = attempt;
  const silent = testers.filter((tester) => tests.every(({ server }) => server !== tester));
  return (
    <Row className="align-top">
      <RowHeader className="whitespace-nowrap">{kind === "shadow run" ? `Shadow run ${number}` : number}</RowHeader>
      <Cell data-label="Executed by" className="whitespace-nowrap">
        <PlainLink href={addressOfServer(executionServer)}>{executionServer}</PlainLink>
        {alone && <span className="block text-ink-faint text-xs">in a worker of its own</span>}
      </Cell>
      <Cell data-label="After" numeric className="whitespace-nowrap">
        {ms === null ? <span className="text-ink-faint">unknown</span> : formatMs(ms)}
      </Cell>
      <Cell>
        <ul className="flex flex-col">
          {tests.map(({ server, verdict }) => (
            <li key={server}>
              <Status tone={verdictTones[verdict]}>
                {server} {verdict}
              </Status>
            </li>
          ))}
          {silent.map((server) => (
            <li key={server}>
              <Status tone="idle">
                {server} {outcome === "under way" ? "no verdict yet" : "no verdict on record"}
              </Status>
            </li>
          ))}
        </ul>
      </Cell>
      <Cell className="min-w-40">
        <Status tone={hopTones[tone]} wrap>
          {inert(outcome)}
        </Status>
        {failure !== null && failure.detail !== "" && (
          <span className="block break-words text-ink-soft text-xs">{inert(failure.detail)}</span>
        )}
      </Cell>
    </Row>
  );
}
