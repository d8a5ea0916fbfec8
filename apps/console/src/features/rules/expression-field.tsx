"use client";
/** The field for a rule's expression. The manager checks the text while it is typed. */
import { useQuery } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { problemOf } from "@/live/problem";
import { useTRPCClient } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { TextArea } from "@/ui/field";
import type { FormState } from "@/ui/forms/use-form";
import { Status } from "@/ui/status";
import type { RuleDraft } from "./rule-draft";

const typingPauseMs = 300;
/** Characters that are shown on either side of an error. */
const context = 60;

export function ExpressionField({ form }: { form: FormState<RuleDraft> }) {
  const field = form.field("expression", { required: true });
  const value = form.values.expression;
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), typingPauseMs);
    return () => clearTimeout(timer);
  }, [value]);
  const client = useTRPCClient();
  const { data, error: failure } = useQuery({
    queryKey: ["expression", settled],
    queryFn: () => client.rules.check.mutate({ expression: settled }),
    enabled: settled.trim() !== "",
  });
  const error = data?.error;
  const message = error ? `Line ${error.line}, column ${error.column}: ${error.cause}` : undefined;
  return (
    <div className="flex flex-col gap-1.5">
      <TextArea
        label="Expression"
        rows={5}
        className="[&_textarea]:font-mono"
        placeholder='operation == "transfer" && input.amount > 5000'
        spellCheck={false}
        autoCapitalize="off"
        {...field}
        hint="A condition in CEL, the Common Expression Language."
        error={failure ? problemOf(failure).sentence : (message ?? field.error)}
      />
      <div aria-live="polite" className="flex min-h-5 flex-col items-start gap-1 text-xs">
        {error && <Place text={settled} error={error} />}
        {data?.warnings.map((warning) => (
          <Status key={warning} tone="warn" wrap>
            {warning}
          </Status>
        ))}
        {error === null && settled === value && <Status tone="good">The expression is valid.</Status>}
      </div>
    </div>
  );
}

function Place({
  text,
  error: { start, end },
}: {
  text: string;
  error: NonNullable<Answers["rules"]["check"]["error"]>;
}) {
  return (
    <code className="whitespace-pre-wrap font-mono [overflow-wrap:anywhere]">
      {text.slice(Math.max(0, start - context), start)}
      <mark className="bg-bad-soft text-bad underline decoration-wavy">{text.slice(start, end) || "\u00a0\u00a0"}</mark>
      {text.slice(end, end + context)}
    </code>
  );
}

const reference = [
  ["operation", "The operation's name."],
  ["input.amount, input.items[0]", "The input's fields. A missing field makes the rule not match."],
  ["client, user, roles", 'Who sent it. An end user has client == "".'],
  ['address.inNetwork("10.0.0.0/8")', "Where it came from."],
  ["has(input.note), size(input.note)", "Presence and length."],
  ['input.note.matches(r"(?i)<script")', "An RE2 pattern. Also contains, startsWith and endsWith."],
  ["input.items.exists(i, i.quantity < 0)", "Also all, exists_one, filter and map."],
  ["strings(input), keys(input), depth(input)", "All strings and all keys at any depth, and the nesting depth."],
] as const;

export function ExpressionReference() {
  return (
    <dl className="flex flex-col gap-2 text-xs">
      {reference.map(([example, meaning]) => (
        <div key={example}>
          <dt className="font-mono [overflow-wrap:anywhere]">{example}</dt>
          <dd className="text-ink-soft">{meaning}</dd>
        </div>
      ))}
    </dl>
  );
}
