"use client";
/** The evidence on a quarantined request, in the order in which a reviewer needs them. */
import { type QuarantineState, reviewStateTitles } from "@redoubt/shared";
import Link from "next/link";
import type { QuarantineItem } from "@/live/types";
import { formatBytes, formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Facts } from "@/ui/facts";
import { Hash } from "@/ui/hash";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";
import { RunResult } from "./run-result";
import { hasRun } from "./words";

export function RequestFacts({ item }: { item: QuarantineItem }) {
  const { request } = item;
  return (
    <>
      <Facts
        wide
        facts={[
          ["Request id", <Hash key="id" value={item.requestId} digits={24} />],
          ["Received", <Time key="at" iso={request.receivedAt} />],
          [
            "Route",
            <span key="route" className="font-mono text-xs">
              {inert(`${request.method} ${request.route}`)}
            </span>,
          ],
          ["Size", `${formatBytes(request.sizeBytes)}, ${inert(request.contentType)}`],
          ["Answered with", item.replyStatus === null ? "not known" : String(item.replyStatus)],
          ["Client", inert(request.principal)],
          [
            "Host",
            <span key="host" className="font-mono text-xs">
              {inert(request.host)}
            </span>,
          ],
        ]}
      />
      {request.hostNote !== null && (
        <Status tone="warn" className="mt-2" wrap>
          {inert(request.hostNote)}
        </Status>
      )}
    </>
  );
}

const versionTones: Record<"pending" | "verified" | "invalid", Tone> = {
  pending: "accent",
  verified: "good",
  invalid: "bad",
};

export function WhatItDid({ item }: { item: QuarantineItem }) {
  const { did } = item;
  if (did.executionServer === null) {
    const before =
      item.replay === null ? "It was stopped before it ran." : "It ran only in shadow runs, which have no effect.";
    return (
      <>
        <p className="text-ink-soft">{before}</p>
        <AfterRelease item={item} />
      </>
    );
  }
  return (
    <>
      <p className="mb-2">
        Executed by {did.executionServer}, {plural(did.attempts, "attempt")}. Its reply was{" "}
        <strong className="font-medium">withheld</strong>.
      </p>
      {did.reply.leakFindings.map((finding) => (
        <Status key={finding} tone="bad" className="mb-2" wrap>
          Leak: {inert(finding)}
        </Status>
      ))}
      {did.objects.length > 0 && <ObjectsTable item={item} />}
      <AfterRelease item={item} />
    </>
  );
}

function AfterRelease({ item }: { item: QuarantineItem }) {
  const { run } = item;
  if (run === null && !hasRun(item)) return null;
  return (
    <p className="mt-2 flex flex-wrap items-center gap-x-3">
      After its release: {run === null ? "it ran." : <RunResult run={run} />}
      <Link href={`/requests/${run?.runsAs ?? item.requestId}`} className="text-accent underline underline-offset-2">
        Trace of that run
      </Link>
    </p>
  );
}

function ObjectsTable({ item }: { item: QuarantineItem }) {
  return (
    <Table label="Objects touched" stacks>
      <Head titles={["Object", "Access", "Version", "C1 per replica"]} />
      <tbody>
        {item.did.objects.map((object) => (
          <Row key={`${object.object} ${object.mode}`}>
            <RowHeader>
              <Link href={`/state/${encodeURIComponent(object.object)}`} className="underline-offset-2 hover:underline">
                {inert(object.object)}
              </Link>
            </RowHeader>
            <Cell>
              <Status tone={object.allowed ? "good" : "bad"}>
                {object.mode}, {object.allowed ? "declared" : "not declared"}
              </Status>
            </Cell>
            <Cell data-label="Version">
              {object.versions.length === 0 && <span className="text-ink-faint">none stored</span>}
              {object.versions.map((version) => (
                <Status key={`${version.number}.${version.epoch}`} tone={versionTones[version.status]}>
                  {version.number}, epoch {version.epoch}, {version.status}
                </Status>
              ))}
            </Cell>
            <Cell>
              {object.versions.map((version) => (
                <span key={`${version.number}.${version.epoch}`} className="flex flex-wrap gap-x-3">
                  {version.c1.map(({ server, c1 }) => (
                    <span key={server} className="whitespace-nowrap">
                      <span className="text-ink-faint text-xs">{server}</span> <Hash value={c1} digits={8} />
                    </span>
                  ))}
                </span>
              ))}
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

const countOf = (count: number): string => (count === 0 ? "none" : formatCount(count));

export function History({ item }: { item: QuarantineItem }) {
  const { history } = item;
  return (
    <>
      <p className="mb-2">
        Other quarantined requests:{" "}
        {item.signature !== null && `${countOf(history.sameSignature)} with its signature, `}
        {countOf(item.samePayload.length - 1)} with its payload, {countOf(history.sameHost)} from its address,{" "}
        {countOf(history.sameClient)} from its client.
      </p>
      {history.similar.length > 0 && (
        <ul className="flex flex-col gap-1">
          {history.similar.map((similar) => (
            <li key={similar.requestId} className="flex flex-wrap items-center gap-x-3">
              <Link
                href={`/quarantine/${similar.requestId}`}
                className="text-accent underline-offset-2 hover:underline"
              >
                <Hash value={similar.requestId} />
              </Link>
              <span>{similar.relation}</span>
              <span className="text-ink-soft">{reviewStateTitles[similar.outcome as QuarantineState]}</span>
              <Time iso={similar.at} className="text-ink-faint text-xs" />
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
