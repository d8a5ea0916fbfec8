"use client";
/** The evidence on a quarantined request, in the order in which a reviewer needs them. */
import Link from "next/link";
import type { ReactNode } from "react";
import type { QuarantineItem } from "@/live/types";
import { formatBytes, formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Facts } from "@/ui/facts";
import { CommandLine, Hash } from "@/ui/hash";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";
import { Sentences } from "./preview";
import { Learned } from "./reduced-attack";
import { Replay } from "./replay";
import type { ReviewReason } from "./review-reason";
import { SamePayload } from "./same-payload";

export default function Evidence({ item, reason }: { item: QuarantineItem; reason: ReviewReason }) {
  const { requestId, who } = item;
  return (
    <div className="mt-2 flex flex-col gap-5">
      <Part
        title="Replay"
        note="It runs on today's state, and shows the values that it would change. Nothing takes effect."
      >
        <Replay requestId={requestId} reason={reason} />
      </Part>
      <Part title="Runs">
        <Runs item={item} />
      </Part>
      <Part title="Request">
        <RequestFacts item={item} />
      </Part>
      <Part title="History">
        <History item={item} />
        {item.samePayload.length > 1 && <SamePayload item={item} />}
      </Part>
      {who.notes.length > 0 && (
        <Part title="Notes">
          {who.notes.map((note) => (
            <p className="break-words text-ink-soft" key={`${note.at} ${note.by}`}>
              {inert(note.by)}: {inert(note.text)}
            </p>
          ))}
        </Part>
      )}
      <CommandLine command={`npx redoubt quarantine show ${requestId.slice(0, 12)}`} />
    </div>
  );
}

function Part({ title, note, children }: { title: string; note?: string; children: ReactNode }) {
  return (
    <section aria-label={title} className="flex min-w-0 flex-col gap-2">
      <div>
        <h4 className="font-medium">{title}</h4>
        {note !== undefined && <p className="text-ink-faint text-xs">{note}</p>}
      </div>
      {children}
    </section>
  );
}

function RequestFacts({ item }: { item: QuarantineItem }) {
  const { request } = item;
  return (
    <>
      <Facts
        facts={[
          ["Request ID", <Hash key="id" value={item.requestId} digits={24} />],
          [
            "Route",
            <span key="route" className="font-mono text-xs">
              {inert(`${request.method} ${request.route}`)}
            </span>,
          ],
          ["Size", `${formatBytes(request.sizeBytes)}, ${inert(request.contentType)}`],
          [
            item.runId === null || item.runId === item.requestId ? "Answered with" : "First answered with",
            item.replyStatus === null ? "not known" : String(item.replyStatus),
          ],
        ]}
      />
      {request.hostNote !== null && (
        <Status tone="warn" wrap>
          {inert(request.host)}: {inert(request.hostNote)}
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

function Runs({ item }: { item: QuarantineItem }) {
  const { did, conclusion, replay: shadowRun } = item;
  const execution =
    did.executionServer === null
      ? shadowRun === null
        ? "It was stopped before it ran."
        : "It ran only in shadow runs, which have no effect."
      : `Executed by ${did.executionServer}, ${plural(did.attempts, "attempt")}. Its reply was withheld.`;
  return (
    <>
      <p>{conclusion.title}</p>
      <Sentences sentences={[execution, ...(shadowRun ? [shadowRun.sentence] : []), ...conclusion.proof]} />
      <Learned item={item} />
      {did.executionServer !== null && did.objects.length > 0 && <ObjectsTable item={item} />}
    </>
  );
}

function ObjectsTable({ item }: { item: QuarantineItem }) {
  return (
    <Table label="Objects touched" stacks>
      <Head titles={["Object", "Access", "Version", "Checksum per replica"]} />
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
                  {version.number}, {version.status}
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

function History({ item }: { item: QuarantineItem }) {
  const { history } = item;
  return (
    <>
      <p>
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
                prefetch={false}
                className="text-accent underline-offset-2 hover:underline"
              >
                <Hash value={similar.requestId} />
              </Link>
              <span>{similar.relation}</span>
              <span className="text-ink-soft">{similar.stateTitle}</span>
              <Time iso={similar.at} className="text-ink-faint text-xs" />
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
