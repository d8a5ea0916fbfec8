"use client";
/**
 * An object's versions as a line, newest on the right. Verified versions follow each other; aborted ones hang below the
 * version they started from. The line is one tab stop, and the arrow keys move along it.
 */
import { type KeyboardEvent, useEffect, useRef } from "react";
import type { StateVersion } from "@/live/types";
import { formatCount } from "@/text/format";
import { classes } from "@/ui/classes";
import { ScrollBox } from "@/ui/scroll-box";
import { keyOf } from "./version-tones";

export interface VersionLineProps {
  /** Ascending. */
  versions: readonly StateVersion[];
  selected: string;
  onSelect: (key: string) => void;
  hasWrongCopy: (version: StateVersion) => boolean;
}

const steps: Record<string, (index: number, last: number) => number> = {
  ArrowLeft: (index) => index - 1,
  ArrowRight: (index) => index + 1,
  Home: () => 0,
  End: (_, last) => last,
};

export function VersionLine({ versions, selected, onSelect, hasWrongCopy }: VersionLineProps) {
  const list = useRef<HTMLDivElement>(null);
  // The chosen version is brought into view when it changes, not whenever the line grows.
  useEffect(() => {
    const option = list.current?.querySelector(`[data-key="${selected}"]`);
    option?.scrollIntoView({ block: "nearest", inline: "center" });
  }, [selected]);
  const walk = (event: KeyboardEvent) => {
    const step = steps[event.key];
    if (step === undefined) return;
    event.preventDefault();
    const last = versions.length - 1;
    const index = versions.findIndex((version) => keyOf(version) === selected);
    const next = versions[Math.min(last, Math.max(0, step(index, last)))];
    if (next === undefined) return;
    onSelect(keyOf(next));
    list.current?.querySelector<HTMLElement>(`[data-key="${keyOf(next)}"]`)?.focus({ preventScroll: true });
  };
  return (
    <>
      <ScrollBox label="Version line" className="rounded-md border border-line bg-surface">
        <div
          ref={list}
          role="listbox"
          aria-label="Versions on the line"
          aria-orientation="horizontal"
          tabIndex={-1}
          onKeyDown={walk}
          className="flex w-max min-w-full px-3 pt-4 pb-2"
        >
          {versions.map((version, index) => (
            <Point
              key={keyOf(version)}
              version={version}
              isFirst={index === 0}
              isLast={index === versions.length - 1}
              isSelected={keyOf(version) === selected}
              isWrong={hasWrongCopy(version)}
              onSelect={onSelect}
            />
          ))}
        </div>
      </ScrollBox>
      <Legend />
    </>
  );
}

const legend = [
  { look: "verified", word: "verified" },
  { look: "pending", word: "not decided yet" },
  { look: "invalid", word: "invalid" },
  { look: "wrong", word: "a replica differs" },
] as const;

function Legend() {
  return (
    <p className="mt-1.5 flex flex-wrap items-center gap-x-4 text-ink-soft text-xs">
      {legend.map(({ look, word }) => (
        <span key={look} className="inline-flex items-center gap-1.5">
          <span aria-hidden className={classes("inline-block size-2.5", looks[look])} />
          {word}
        </span>
      ))}
      <span className="text-ink-faint">Oldest on the left. Use the arrow keys to move.</span>
    </p>
  );
}

/** Shapes differ as well as colours. */
const looks = {
  verified: "rounded-full bg-good-mark",
  pending: "rounded-full border-2 border-accent bg-surface",
  invalid: "rotate-45 rounded-[2px] bg-bad-mark",
  wrong: "rounded-[2px] bg-warn-mark",
} as const;

interface PointProps {
  version: StateVersion;
  isFirst: boolean;
  isLast: boolean;
  isSelected: boolean;
  isWrong: boolean;
  onSelect: (key: string) => void;
}

function Point({ version, isFirst, isLast, isSelected, isWrong, onSelect }: PointProps) {
  const { number, status } = version;
  const hangs = status === "invalid";
  const line = classes("absolute top-[7px] h-0.5", status === "pending" ? "bg-accent/40" : "bg-line-strong");
  return (
    <button
      type="button"
      role="option"
      data-key={keyOf(version)}
      aria-selected={isSelected}
      aria-label={`Version ${formatCount(number)}, ${status}${isWrong ? ", a copy is wrong" : ""}`}
      tabIndex={isSelected ? 0 : -1}
      onClick={() => onSelect(keyOf(version))}
      className="group relative flex h-14 min-w-9 shrink-0 flex-col items-center rounded-sm px-1"
    >
      <span aria-hidden className={classes(line, "right-1/2 left-0", isFirst && "hidden")} />
      <span aria-hidden className={classes(line, "right-0 left-1/2", isLast && "hidden")} />
      {hangs && <span aria-hidden className="absolute top-2 left-1/2 h-4 border-bad-mark border-l-2 border-dotted" />}
      <span
        aria-hidden
        className={classes(
          "relative transition-transform group-hover:scale-125",
          hangs ? "mt-6 size-2.5" : "mt-0.5 size-3",
          looks[isWrong ? "wrong" : status],
          isSelected && "outline-2 outline-accent outline-offset-2",
        )}
      />
      <span
        aria-hidden
        className={classes(
          "absolute bottom-0.5 text-2xs",
          isSelected ? "font-semibold text-ink" : "text-ink-faint group-hover:text-ink",
        )}
      >
        {formatCount(number)}
      </span>
    </button>
  );
}
