"use client";
/** The left side of the inbox: the list, what is ticked in it, and the decision on those. */
import { REVIEW_REQUESTS_MAX, type ReviewChoice } from "@redoubt/shared";
import { useRouter } from "next/navigation";
import { type ReactNode, useState } from "react";
import { AsOf, useStale } from "@/live/as-of";
import type { QuarantineGroup } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { Button } from "@/ui/button";
import { useDialog } from "@/ui/forms/dialog-host";
import { usePermission } from "../../shell/use-permission";
import { choiceTitle, type Decided, DecisionDialog } from "../decision-dialog";
import { holdRows } from "./held-rows";
import { QueueList } from "./queue-list";
import { newIn, type Selection, selectedIn, toggled, withGroups } from "./selection";
import { Key, keys } from "../shortcuts";
import type { Inbox } from "../use-inbox";

const nothing: Selection = new Map();

/** The rows as they were when the pointer moved over them. Scrolling on, or opening another request by key, ends that. */
interface Frozen {
  rows: readonly QuarantineGroup[];
  offset: number;
  shownId: string | null;
}

export function QueuePanel({ inbox, asOf, empty }: { inbox: Inbox; asOf: string; empty: ReactNode }) {
  const { offset, shownId, data, selected, select } = inbox;
  const mayDecide = usePermission("quarantine.confirm");
  const [frozen, setFrozen] = useState<Frozen | null>(null);
  const isFrozen = frozen?.offset === offset && frozen.shownId === shownId;
  const { rows, waiting } = holdRows(isFrozen ? frozen.rows : null, inbox.rows, data?.hasMore);
  // Rows that are held back have not been seen.
  const seen = new Set(rows.map(({ key }) => key));
  const undecided = inbox.rows.filter(({ key, undecidedIds }) => undecidedIds.length > 0 && seen.has(key));
  const isAll = undecided.length > 0 && undecided.every((group) => selectedIn(selected, group).length > 0);
  const isWhole = offset === 0 && !data?.hasMore;
  return (
    <>
      <div className="flex h-11 shrink-0 items-center gap-2.5 border-line border-b px-3 text-xs">
        {mayDecide && (
          <input
            type="checkbox"
            className="size-4 accent-accent"
            aria-label={isWhole ? "Select all" : `Select these ${undecided.length}`}
            disabled={undecided.length === 0 || !inbox.isCurrent}
            checked={isAll}
            onChange={() => select(isAll ? nothing : withGroups(selected, undecided))}
          />
        )}
        <Count inbox={inbox} asOf={asOf} />
        <div aria-live="polite">
          {waiting > 0 && (
            <Button look="primary" size="sm" className="rounded-full" onClick={() => setFrozen(null)}>
              {waiting} new
            </Button>
          )}
        </div>
      </div>
      {inbox.rowCount === 0 ? (
        empty
      ) : (
        <QueueList
          inbox={inbox}
          rows={rows}
          selected={selected}
          onToggle={mayDecide ? (group) => select(toggled(selected, group)) : undefined}
          onPointer={(isOver) => {
            if (!isOver) setFrozen(null);
            else if (!isFrozen && inbox.isCurrent) setFrozen({ rows, offset, shownId });
          }}
          onOpen={(requestId) => {
            if (isFrozen) setFrozen({ ...frozen, shownId: requestId });
            inbox.open(requestId);
          }}
        />
      )}
      <BulkDecision inbox={inbox} undecided={undecided} selected={selected} onSelect={select} />
    </>
  );
}

function Count({ inbox: { data, rows }, asOf }: { inbox: Inbox; asOf: string }) {
  const isStale = useStale(asOf);
  const groups = data?.hasMore ? `the newest ${plural(rows.length, "group")}` : plural(rows.length, "group");
  return (
    <p className="flex min-w-0 flex-1 justify-between gap-2 whitespace-nowrap">
      <span className="font-medium">{data?.total ? plural(data.total, "request") : "No requests"}</span>
      <span className="truncate text-ink-faint">
        {isStale ? (
          <AsOf iso={asOf} />
        ) : (
          rows.length > 0 && (data?.offset === undefined ? groups : "earliest deadline first")
        )}
      </span>
    </p>
  );
}

interface BulkDecisionProps {
  inbox: Inbox;
  undecided: readonly QuarantineGroup[];
  selected: Selection;
  onSelect: (selection: Selection) => void;
}

function BulkDecision({ inbox, undecided, selected, onSelect }: BulkDecisionProps) {
  const openDialog = useDialog();
  const router = useRouter();
  const chosen = undecided.filter((group) => selectedIn(selected, group).length > 0);
  const later = chosen.reduce((sum, group) => sum + newIn(selected, group), 0);
  const mayUnblock = [...selected.values()].every((each) => each.mayUnblock);
  const open = (choice: ReviewChoice) => {
    const isCut = selected.size > REVIEW_REQUESTS_MAX || chosen.some(({ total }) => total > REVIEW_REQUESTS_MAX);
    const rest = isCut ? ` One decision covers at most ${REVIEW_REQUESTS_MAX} requests; repeat it for the rest.` : "";
    const left = later > 0 ? ` ${plural(later, "new request is", "new requests are")} not included.` : "";
    const advance = inbox.beginDecision();
    const onDone = (done: Decided) => {
      onSelect(nothing);
      if (done.jobId && done.runs.length > 0) router.push(`/quarantine/jobs/${done.jobId}`);
      else advance(done);
    };
    const requestIds = [...selected.keys()].slice(0, REVIEW_REQUESTS_MAX);
    const deciding = { choice, requestIds, about: `Selected in the list.${left}${rest}`, onDone };
    openDialog((close) => <DecisionDialog {...deciding} onClose={close} />);
  };
  if (selected.size === 0) return null;
  return (
    <section
      aria-label="Bulk decision"
      className="flex shrink-0 flex-wrap items-center gap-2 border-line border-t bg-sunken p-3 max-lg:sticky max-lg:bottom-0"
    >
      <div className="flex w-full items-center gap-2">
        <span className="mr-auto font-medium text-xs">{plural(selected.size, "request")} selected</span>
        {later > 0 && (
          <Button size="sm" onClick={() => onSelect(withGroups(selected, chosen))}>
            Add {formatCount(later)} new
          </Button>
        )}
        <Button size="sm" look="ghost" onClick={() => onSelect(nothing)}>
          Select none
        </Button>
      </div>
      {(["run", "unblock", "reject", "block"] as const)
        .filter((choice) => choice !== "unblock" || mayUnblock)
        .map((choice) => (
          <Button
            key={choice}
            size="sm"
            look={choice === "block" ? "danger" : "secondary"}
            aria-keyshortcuts={keys[choice]}
            onClick={() => open(choice)}
          >
            {choiceTitle(choice, selected.size)}… <Key name={keys[choice]} />
          </Button>
        ))}
    </section>
  );
}
