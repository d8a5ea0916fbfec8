"use client";
/** The inbox's rows. They have one height, so only those in view are rendered, however long the list is. */
import { findingTitles, stopText } from "@redoubt/shared";
import { type KeyboardEvent, type MouseEvent, useEffect, useEffectEvent, useRef, useState } from "react";
import type { QuarantineGroup } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { classes } from "@/ui/classes";
import { Badge, ToneIcon } from "@/ui/status";
import { toneText } from "@/ui/tone";
import { Age, TimeLeft } from "./deadline";
import { renderedRows, requestOf, rowHeight, rowIndexOf } from "./queue";
import { newIn, type Selection, selectedIn } from "./selection";
import { keys } from "../shortcuts";
import type { Inbox } from "../use-inbox";
import { findingTones, listed, senderOf, stateTones } from "../words";

/** For the first paint. */
const assumedHeight = 800;

interface QueueListProps {
  inbox: Inbox;
  rows: readonly QuarantineGroup[];
  selected: Selection;
  onToggle: ((group: QuarantineGroup) => void) | undefined;
  onPointer: (isOver: boolean) => void;
  onOpen: (requestId: string) => void;
}

export function QueueList({ rows, onPointer, ...shared }: QueueListProps) {
  const { offset, rowCount, firstVisible, shownId, previous, next, scrollTo, stepTo } = shared.inbox;
  const box = useRef<HTMLDivElement>(null);
  const [height, setHeight] = useState(assumedHeight);
  const current = rowIndexOf(rows, shownId);
  const follow = useEffectEvent(() => {
    const list = box.current;
    if (list === null || current < 0) return;
    const top = (offset + current) * rowHeight;
    list.scrollTop = Math.min(top, Math.max(list.scrollTop, top + rowHeight - list.clientHeight));
    if (list.contains(document.activeElement)) list.querySelector<HTMLElement>("a[aria-current]")?.focus();
  });
  useEffect(() => {
    if (shownId !== null) follow();
  }, [shownId]);
  // A phone hides the list while a request is open, which resets its position.
  const onResize = useEffectEvent((list: HTMLElement) => {
    if (list.clientHeight === 0) return;
    setHeight(list.clientHeight);
    if (list.scrollTop === 0) list.scrollTop = firstVisible * rowHeight;
    scrollTo(Math.floor(list.scrollTop / rowHeight));
  });
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => entry && onResize(entry.target as HTMLElement));
    if (box.current) observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    stepTo(event.key === "ArrowDown" ? next : previous);
  };
  const [start, end] = renderedRows(firstVisible, height).map((row) => Math.max(0, row - offset)) as [number, number];
  const tabStop = current >= start && current < end ? current : start;
  return (
    <div
      ref={box}
      className="min-h-0 flex-1 overflow-y-auto [overflow-anchor:none] [scrollbar-width:thin] max-lg:max-h-[70dvh]"
      onScroll={({ currentTarget }) => {
        const row = Math.floor(currentTarget.scrollTop / rowHeight);
        if (row !== firstVisible && currentTarget.clientHeight > 0) scrollTo(row);
      }}
      onPointerMove={() => onPointer(true)}
      onPointerLeave={() => onPointer(false)}
    >
      <div
        className="relative overflow-clip"
        style={{ height: Math.max(rowCount, rows.length === 0 ? 0 : offset + rows.length) * rowHeight }}
      >
        <table
          aria-label="Quarantine"
          aria-rowcount={rowCount}
          className="absolute w-full table-fixed border-collapse text-left"
          style={{ top: (offset + start) * rowHeight }}
          onKeyDown={onKeyDown}
        >
          <tbody>
            {rows.slice(start, end).map((group, index) => (
              <QueueRow
                key={group.key}
                {...shared}
                group={group}
                number={offset + start + index + 1}
                isCurrent={start + index === current}
                tabIndex={start + index === tabStop ? 0 : -1}
              />
            ))}
          </tbody>
        </table>
      </div>
    </div>
  );
}

interface QueueRowProps extends Omit<QueueListProps, "rows" | "onPointer"> {
  group: QuarantineGroup;
  number: number;
  isCurrent: boolean;
  /** Tab stops at one row, and the arrow keys lead to the others. */
  tabIndex: number;
}

function QueueRow({ inbox, group, number, isCurrent, tabIndex, selected, onToggle, onOpen }: QueueRowProps) {
  const { first, undecidedIds, clients, total } = group;
  const { finding, operation, check, heldUntil } = first;
  const later = newIn(selected, group);
  const open = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    onOpen(requestOf(group));
  };
  return (
    <tr aria-rowindex={number} className={isCurrent ? "lg:bg-accent-soft/70" : "hover:bg-hover/60"}>
      <td className="p-0">
        <div className="relative flex items-start gap-2.5 border-line border-b px-3 pt-2" style={{ height: rowHeight }}>
          {isCurrent && <span className="absolute inset-y-0 left-0 w-0.5 bg-accent max-lg:hidden" />}
          {onToggle !== undefined && (
            <input
              type="checkbox"
              className="relative z-10 mt-0.5 size-4 shrink-0 accent-accent"
              aria-label={`Select ${inert(first.title)} from ${listed(clients)}`}
              aria-keyshortcuts={isCurrent ? keys.select : undefined}
              tabIndex={tabIndex}
              disabled={undecidedIds.length === 0 || !inbox.isCurrent}
              checked={selectedIn(selected, group).length > 0}
              onChange={() => onToggle(group)}
            />
          )}
          <div className="min-w-0 flex-1">
            <div className="flex items-center gap-2">
              <a
                href={`/quarantine/${requestOf(group)}${inbox.query}`}
                title={inert(first.title)}
                aria-current={isCurrent || undefined}
                tabIndex={tabIndex}
                onClick={open}
                className="min-w-0 flex-1 truncate font-medium outline-offset-0 after:absolute after:inset-0"
              >
                {inert(first.title)}
              </a>
              {total > 1 && inbox.filters.by === "cause" && (
                <button
                  type="button"
                  tabIndex={tabIndex}
                  onClick={() => inbox.filter({ by: "request", finding, operation, check })}
                  className="relative whitespace-nowrap text-accent text-xs underline underline-offset-2"
                >
                  Show all {formatCount(total)}
                </button>
              )}
              {total > 1 && inbox.filters.by !== "cause" && <span className="text-xs">×{formatCount(total)}</span>}
              <span className="text-ink-soft text-xs">
                {heldUntil === null ? <Age iso={group.lastAt} /> : <TimeLeft iso={heldUntil} />}
              </span>
            </div>
            <div className="flex h-5 items-center gap-1.5 text-ink-soft text-xs">
              <ToneIcon tone={findingTones[finding]} className="size-3" />
              <span className="sr-only">{group.findings.map((each) => findingTitles[each]).join(", ")}: </span>
              <span className="min-w-0 flex-1 truncate">
                {clients.length === 1 ? senderOf(first) : listed(clients)} · {inert(stopText(first))}
              </span>
              {later > 0 ? <Badge tone="warn">{formatCount(later)} new, not selected</Badge> : <States group={group} />}
            </div>
          </div>
        </div>
      </td>
    </tr>
  );
}

/** A row that is only new says nothing. */
function States({ group: { standings, total } }: { group: QuarantineGroup }) {
  return standings.map(({ state, title, count }) => (
    <span key={title} className={classes("whitespace-nowrap", toneText[stateTones[state]])}>
      {title}
      {count !== total && ` (${count})`}
    </span>
  ));
}
