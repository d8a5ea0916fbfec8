"use client";
/** What the rule list, a rule's page, the editor and the history share. */
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { Status } from "@/ui/status";

export type Rule = Answers["rules"]["list"]["rules"][number];

export const ruleHref = (name: string): string => `/rules?rule=${encodeURIComponent(name)}`;

export const modeTitles = { enforce: "Enforced", shadow: "Shadow", off: "Off" } as const;
const modeTones = { enforce: "good", shadow: "accent", off: "idle" } as const;

export function RuleMode({ rule: { mode, isExpired, problem } }: { rule: Rule }) {
  if (problem !== null) return <Status tone="bad">Not applied</Status>;
  return isExpired ? <Status tone="idle">Expired</Status> : <Status tone={modeTones[mode]}>{modeTitles[mode]}</Status>;
}

export function Expression({ text }: { text: string }) {
  return (
    <code className="block whitespace-pre-wrap font-mono text-xs [overflow-wrap:anywhere]">
      {text
        .trim()
        .split(/\r?\n/)
        .map((line) => inert(line.replaceAll("\t", "  ")))
        .join("\n")}
    </code>
  );
}

/** Reloads the rules and their history. */
export const useRulesRefresh = (onSuccess?: () => void) => useRefresh(useTRPC().rules.pathKey(), onSuccess);
