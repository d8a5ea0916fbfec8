"use client";
/** Open circuits of the circuit breaker. They are shown first, because an administrator must act on them. */
import { checkTitle } from "@redoubt/shared";
import type { ApplicationVersion, BreakerState } from "@/live/types";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { AccentLink } from "@/ui/link";
import { Time } from "@/ui/time";

export interface BreakersProps {
  /** Open ones. */
  breakers: readonly BreakerState[];
  versions: readonly ApplicationVersion[];
}

export function Breakers({ breakers, versions }: BreakersProps) {
  return breakers.map(({ applicationVersion, operation, check, principals, withheld, openedAt, openUntil }) => {
    const version = versions.find(({ hash }) => hash === applicationVersion)?.version;
    return (
      <Banner
        key={`${applicationVersion} ${operation} ${check}`}
        tone="bad"
        title={`Acceptance test suspect: “${checkTitle(inert(check))}” of ${inert(operation)}${version === undefined ? "" : ` in version ${version}`}`}
      >
        Requests of {plural(principals, "established client")} failed it. Requests that fail it get a server error (
        {plural(withheld, "request")} so far); no client is blocked, no signature is learned, and other operations
        continue.
        {openedAt !== null && (
          <>
            {" "}
            Open since <Time iso={openedAt} />
            {openUntil !== null && (
              <>
                , closes at <Time iso={openUntil} /> if nothing more fails
              </>
            )}
            .
          </>
        )}{" "}
        <AccentLink href="/incidents">View incident</AccentLink>
      </Banner>
    );
  });
}
