"use client";
/** Chooses a group's size in the picture. */
import { Minus, Plus } from "lucide-react";
import { groupTitles } from "@/features/overview/tolerance";
import type { DegreeDetail } from "@/live/types";
import { Button } from "@/ui/button";
import { sizesOf } from "./sizes";
import { type Planning, stepperId } from "./use-planning";

export function Stepper({ degree, planning }: { degree: DegreeDetail; planning: Planning }) {
  const { component, change, wanted } = degree;
  const isRunning = change?.state === "running";
  const chosen = planning.choice?.component === component ? planning.choice.target : wanted;
  const [from, to] = isRunning ? [change.previous, change.wanted] : [wanted, chosen];
  const sizes = sizesOf(degree);
  const busy = (isRunning || planning.isApplying) && "A change is in progress.";
  const steps = [
    { word: "fewer", Icon: Minus, size: sizes.findLast((size) => size < to), limit: `${to} is the minimum.` },
    { word: "more", Icon: Plus, size: sizes.find((size) => size > to), limit: `${to} is the maximum.` },
  ];
  const [fewer, more] = steps.map(({ word, Icon, size, limit }) => (
    <Button
      key={word}
      id={word === "more" ? stepperId(component) : undefined}
      size="sm"
      aria-label={`${groupTitles[component]}: ${word}`}
      disabledReason={busy || (size === undefined && limit)}
      className="w-8 shrink! px-0!"
      onClick={() => size && (size === wanted ? planning.discard() : planning.choose(component, size))}
    >
      <Icon aria-hidden className="size-3.5" />
    </Button>
  ));
  return (
    <div className="flex items-center justify-between gap-1">
      {fewer}
      <span aria-live="polite" className="whitespace-nowrap font-medium text-ink text-sm">
        {from === to ? to : <span className="text-accent">{`${from} → ${to}`}</span>}
      </span>
      {more}
    </div>
  );
}
