"use client";
/** Confirms a change of a rule's mode, or its removal. */
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { CommandLine } from "@/ui/hash";
import { type Rule, useRulesRefresh } from "./rule-parts";

export type RuleOrder = Rule["mode"] | "remove";

const actions = { enforce: "Enforce", shadow: "Only count", off: "Switch off", remove: "Remove" } as const;
const effects = {
  shadow: "The rule counts its hits, but no longer affects any request.",
  off: "The rule is no longer evaluated.",
  remove: "The rule and its hit count are deleted. Its history stays, and so do the requests that it holds.",
} as const;

export function RuleOrderDialog({ rule, order, onClose }: { rule: Rule; order: RuleOrder; onClose: () => void }) {
  const trpc = useTRPC();
  const options = useRulesRefresh(onClose);
  const setMode = useMutation(trpc.rules.setMode.mutationOptions(options));
  const remove = useMutation(trpc.rules.remove.mutationOptions(options));
  const { name, summary, backtest, revision } = rule;
  const send = (reason: string) =>
    order === "remove"
      ? remove.mutateAsync({ name, revision, reason })
      : setMode.mutateAsync({ name, revision, mode: order, reason });
  return (
    <ReasonDialog
      title={`${actions[order]} ${name}`}
      description={order === "enforce" ? `${summary}, from now on.` : effects[order]}
      action={actions[order]}
      look={order === "remove" ? "danger" : "primary"}
      onSend={send}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt rule ${order} ${name}`} />}
    >
      {order === "enforce" && backtest !== null && backtest.verified.matched > 0 && (
        <Banner
          tone="warn"
          title={`In its backtest, it matched ${backtest.verified.matched} of ${backtest.verified.scanned} verified requests.`}
        />
      )}
    </ReasonDialog>
  );
}
