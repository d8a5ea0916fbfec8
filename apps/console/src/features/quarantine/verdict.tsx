"use client";
/** The top of a review. It says once who sent what, what that would have changed, and why it was stopped. */
import { findingTitles, isDecided } from "@redoubt/shared";
import { Fragment, useLayoutEffect, useRef } from "react";
import type { QuarantineItem } from "@/live/types";
import { inert } from "@/text/inert";
import { type Fact, Facts } from "@/ui/facts";
import { AccentLink, NameLink } from "@/ui/link";
import { Badge } from "@/ui/status";
import { Time } from "@/ui/time";
import { withOriginLink } from "../requests/origin-link";
import { findingTones, senderOf } from "./words";

const objectsShown = 6;

export function Verdict({ item, takesFocus }: { item: QuarantineItem; takesFocus: boolean }) {
  const heading = useRef<HTMLHeadingElement>(null);
  // The focus was on a control of the previous request, which is gone.
  useLayoutEffect(() => {
    if (takesFocus && document.activeElement === document.body) heading.current?.focus({ preventScroll: true });
  }, [takesFocus]);
  const { requestId, conclusion, verdict, request } = item;
  const isOpen = !isDecided(item.state);
  const change =
    item.runId !== null ? "Its run could change" : item.heldUntil === null ? "Would have changed" : "Would change";
  const facts: Fact[] = [
    [
      "Sent by",
      <>
        <span className="font-medium">{senderOf(item)}</span> from {inert(request.host)} at{" "}
        <Time iso={request.receivedAt} />
      </>,
    ],
    [change, <Changes key="changes" item={item} />],
    ["Why it was stopped", withOriginLink(verdict.sentence)],
  ];
  const fields = item.offendingFields.map((field) => inert(field));
  if (fields.length > 0) facts.push([fields.length === 1 ? "Offending field" : "Offending fields", fields.join(", ")]);
  return (
    <section aria-label="Verdict" className="flex flex-col gap-3 [overflow-wrap:anywhere]">
      <div>
        <h2 ref={heading} tabIndex={-1} className="font-semibold text-lg tracking-tight outline-none">
          {inert(item.title)}
        </h2>
        <p className="mt-1 flex flex-wrap items-center gap-x-3 gap-y-1 text-xs">
          <Badge tone={findingTones[conclusion.finding]}>{findingTitles[conclusion.finding]}</Badge>
          {item.severity === "high" && isOpen && <Badge tone="idle">two people</Badge>}
          <span className="font-mono text-ink-soft">{inert(item.operation)}</span>
          <AccentLink href={`/requests/${requestId}`} prefetch={false}>
            Request trace
          </AccentLink>
          {item.runOf !== null && (
            <AccentLink href={`/quarantine/${item.runOf}`} prefetch={false}>
              It is the run of a rejected request
            </AccentLink>
          )}
        </p>
      </div>
      <div className="max-sm:[&_dd]:mb-1.5 max-sm:[&_dl]:grid-cols-1 max-sm:[&_dl]:gap-y-0">
        <Facts facts={isOpen ? [...facts, ["What to do", conclusion.advice]] : facts} />
      </div>
    </section>
  );
}

/** The objects that its operation may write for this input. Their values are application data, which a replay shows. */
function Changes({ item: { did, request } }: { item: QuarantineItem }) {
  const written = did.objects.filter(({ mode }) => mode === "written").map(({ object }) => object);
  if (request.sizeBytes === 0) return "Not known, because retention has erased its payload.";
  if (did.others === null) return "Not known, because its input does not fit the current version.";
  if (written.length + did.others.length === 0) return "Nothing: it may only read.";
  return (
    <>
      {written.slice(0, objectsShown).map((object, index) => (
        <Fragment key={object}>
          {index > 0 && ", "}
          <NameLink href={`/state/${encodeURIComponent(object)}`}>{inert(object)}</NameLink>
        </Fragment>
      ))}
      {written.length > objectsShown && ` and ${written.length - objectsShown} more`}
      {written.length > 0 && did.others.length > 0 && ", "}
      {inert(did.others.join(", "))}
    </>
  );
}
