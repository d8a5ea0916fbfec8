"use client";
/** What each replica stores for each version. Matches are muted; mismatches are marked by background, icon and text. */
import { Minus, Wrench } from "lucide-react";
import type { StateVersion } from "@/live/types";
import { formatCount } from "@/text/format";
import { classes } from "@/ui/classes";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { type Copy, copiesOf, type Unchecked } from "./divergence";
import { keyOf, versionTones } from "./version-tones";

export interface C1GridProps {
  /** Newest first. */
  versions: readonly StateVersion[];
  names: readonly string[];
  unchecked: readonly Unchecked[];
  selected: string;
  onSelect: (key: string) => void;
}

export function C1Grid({ versions, names, unchecked, selected, onSelect }: C1GridProps) {
  return (
    <Table label="Copies">
      <Head titles={["Version", "Status", ...names, "Decided"]} />
      <tbody>
        {versions.map((version) => (
          <Row key={keyOf(version)} className={keyOf(version) === selected ? "bg-accent-soft" : "hover:bg-hover/60"}>
            <RowHeader className="whitespace-nowrap">
              <button
                type="button"
                aria-pressed={keyOf(version) === selected}
                onClick={() => onSelect(keyOf(version))}
                className="rounded-sm underline-offset-2 hover:underline"
              >
                {formatCount(version.number)}
              </button>
            </RowHeader>
            <Cell>
              <Status tone={version.erasedAt ? "idle" : versionTones[version.status]}>
                {version.erasedAt ? `${version.status}, erased` : version.status}
              </Status>
            </Cell>
            {copiesOf(version, names, unchecked).map((copy) => (
              <CopyCell key={copy.server} copy={copy} isExpected={version.status === "verified"} />
            ))}
            <Cell className="whitespace-nowrap">
              {version.slot === null ? (
                <span className="text-ink-faint">{version.status === "invalid" ? "aborted" : "not decided"}</span>
              ) : (
                <Time iso={version.at} />
              )}
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

/** `isExpected`: every member should have this version. */
function CopyCell({ copy, isExpected }: { copy: Copy; isExpected: boolean }) {
  if (copy.state === "silent" || copy.state === "joining")
    return (
      <Cell>
        <Status tone="idle">{copy.state === "silent" ? "no answer" : "fetching history"}</Status>
      </Cell>
    );
  if (copy.state === "unread")
    return (
      <Cell>
        <Status tone="warn">unreadable</Status>
      </Cell>
    );
  if (copy.c1 === null && copy.state === "absent")
    return (
      <Cell>
        {isExpected ? (
          <Status tone="warn">not yet stored</Status>
        ) : (
          <span className="inline-flex items-center gap-1.5 text-ink-faint">
            <Minus aria-hidden className="size-3.5" />
            not there
          </span>
        )}
      </Cell>
    );
  const isWrong = copy.state === "differs" || copy.state === "corrupt";
  return (
    <Cell className={classes("whitespace-nowrap", isWrong && "bg-bad-soft shadow-[inset_0_0_0_1px_var(--bad-mark)]")}>
      <Status tone={isWrong ? "bad" : "good"}>
        <span title={copy.c1 ?? undefined} className={isWrong ? "font-medium" : "text-ink-soft"}>
          {isWrong ? copy.state : "matches"}
        </span>
        {copy.state === "repaired" && (
          <span className="ml-1.5 text-accent">
            <Wrench aria-hidden className="mr-1 inline size-3 align-[-1px]" />
            repaired
          </span>
        )}
      </Status>
    </Cell>
  );
}
