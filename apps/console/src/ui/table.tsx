"use client";
/** Dense tables. What does not fit scrolls sideways, and is reachable by keyboard then. */
import { type ComponentProps, type FocusEvent, type ReactNode, useRef } from "react";
import { classes } from "./classes";
import { ScrollBox } from "./scroll-box";

export interface TableProps {
  label: string;
  children: ReactNode;
  className?: string;
  /** Called when pointer or focus first enters the table, and when both have left. */
  onPresence?: (present: boolean) => void;
  /** On a phone each row's cells are stacked below its name, labelled by their `data-label`. */
  stacks?: boolean;
}

export function Table({ label, children, className, onPresence, stacks = false }: TableProps) {
  const presence = usePresence(onPresence);
  return (
    <ScrollBox label={`${label}, table`} className={classes("rounded-md border border-line bg-surface", className)}>
      <table
        aria-label={label}
        className={classes("w-full border-collapse text-left", stacks && "table-stacks")}
        {...presence}
      >
        {children}
      </table>
    </ScrollBox>
  );
}

function usePresence(onPresence: ((present: boolean) => void) | undefined) {
  const inside = useRef({ pointer: false, focus: false });
  if (onPresence === undefined) return {};
  const note = (what: "pointer" | "focus", present: boolean) => {
    const before = inside.current.pointer || inside.current.focus;
    inside.current[what] = present;
    const after = inside.current.pointer || inside.current.focus;
    if (before !== after) onPresence(after);
  };
  return {
    onPointerEnter: () => note("pointer", true),
    onPointerLeave: () => note("pointer", false),
    onFocus: () => note("focus", true),
    onBlur: (event: FocusEvent<HTMLElement>) => {
      if (!event.currentTarget.contains(event.relatedTarget)) note("focus", false);
    },
  };
}

/** `figures` is a right-aligned numeric column; `unseen` is a button column with a title only for screen readers. */
type ColumnTitle = string | { figures: string } | { unseen: string };

/** The first row of a table. */
export function Head({ titles }: { titles: readonly (ColumnTitle | false)[] }) {
  return (
    <thead>
      <tr>{titles.map((title) => title !== false && <HeaderCell key={JSON.stringify(title)} title={title} />)}</tr>
    </thead>
  );
}

function HeaderCell({ title }: { title: ColumnTitle }) {
  const isOfFigures = typeof title === "object" && "figures" in title;
  return (
    <th
      scope="col"
      className={classes(
        "h-8 whitespace-nowrap border-line border-b bg-sunken px-2.5 font-medium text-ink-faint text-xs",
        isOfFigures && "text-right",
      )}
    >
      {typeof title === "string" ? (
        title
      ) : "figures" in title ? (
        title.figures
      ) : (
        <span className="sr-only">{title.unseen}</span>
      )}
    </th>
  );
}

export function Row({ className, ...rest }: ComponentProps<"tr">) {
  return <tr className={classes("border-line border-b last:border-b-0", className)} {...rest} />;
}

export function Cell({ className, numeric, ...rest }: ComponentProps<"td"> & { numeric?: boolean }) {
  return <td className={classes("h-9 px-2.5 py-1.5", numeric === true && "text-right", className)} {...rest} />;
}

/** First cell of a row: names it for screen readers. */
export function RowHeader({ className, ...rest }: ComponentProps<"th">) {
  return <th scope="row" className={classes("h-9 px-2.5 py-1.5 font-medium", className)} {...rest} />;
}
