"use client";
import type { ReactNode } from "react";
import { inert } from "@/text/inert";
import { classes } from "@/ui/classes";
import { ScrollBox } from "@/ui/scroll-box";
import type { Segment } from "./payload";

/** The frame for untrusted text: monospaced, always left to right, with its own scrolling. */
export function Frame({ label, wrap, children }: { label: string; wrap: boolean; children: ReactNode }) {
  return (
    <ScrollBox label={label} className="max-h-96 rounded-md border border-line bg-sunken">
      <pre
        dir="ltr"
        className={classes(
          "p-3 font-mono text-xs leading-[19px]",
          wrap ? "whitespace-pre-wrap break-all" : "whitespace-pre",
        )}
      >
        {children}
      </pre>
    </ScrollBox>
  );
}

/** Highlights the segments that have a reason. */
export function Marked({ segments }: { segments: readonly Segment[] }) {
  return segments.map((segment) =>
    segment.why === null ? (
      <span key={segment.from}>{segment.text}</span>
    ) : (
      <mark
        key={segment.from}
        title={inert(segment.why)}
        className="rounded-[2px] bg-bad-soft text-bad underline decoration-2 decoration-bad-mark underline-offset-2"
      >
        {segment.text}
      </mark>
    ),
  );
}
