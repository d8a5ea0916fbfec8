"use client";
/** Writes a new rule or changes one. The draft can be backtested before it is saved. */
import { useMutation } from "@tanstack/react-query";
import Link from "next/link";
import { useRouter } from "next/navigation";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import { buttonClasses } from "@/ui/button";
import { SelectField, TextField } from "@/ui/field";
import { DurationField } from "@/ui/forms/fields";
import { Form, FormError, SideButton, SubmitButton } from "@/ui/forms/form";
import { type FormState, useForm } from "@/ui/forms/use-form";
import { ParentLink } from "@/ui/link";
import { PageHeader, Section } from "@/ui/page";
import { BacktestResult } from "../backtest/backtest-result";
import { useFormDraft } from "../shell/use-draft";
import { ExpressionField, ExpressionReference } from "./expression-field";
import { draftOf, predicateOf, type RuleDraft, saveOrderOf } from "./rule-draft";
import { type Rule, ruleHref, useRulesRefresh } from "./rule-parts";

const actions = [
  { value: "reject", label: "Reject", hint: "The request gets 403, or 429 if the rule has a rate." },
  { value: "hold", label: "Hold for review", hint: "The request waits in the quarantine, and runs if it is released." },
  { value: "suspect", label: "Suspect lane", hint: "The request runs alone in a new worker, which is slow." },
  { value: "count", label: "Count only", hint: "The request is not affected." },
] as const;
const scopes = [
  { value: "client", label: "Each client or user" },
  { value: "address", label: "Each address" },
  { value: "all", label: "All senders together" },
];
export function RuleEditor({ rule: current }: { rule: Rule | undefined }) {
  // The revision that was opened: saving fails if somebody else has changed the rule since.
  const [rule] = useState(current);
  const form = useForm(draftOf(rule));
  const forget = useFormDraft(form, rule ? `rule ${rule.name} ${rule.revision}` : "new rule");
  const draft = form.values;
  const [trpc, router, refresh] = [useTRPC(), useRouter(), useRulesRefresh().onSettled];
  const save = useMutation(
    trpc.rules.save.mutationOptions({
      async onSuccess({ name }) {
        forget();
        await refresh();
        router.push(ruleHref(name));
      },
    }),
  );
  const backtest = useMutation(trpc.rules.backtest.mutationOptions());

  const { name: _name, ...tested } = backtest.variables ?? {};
  const isTested = JSON.stringify(tested) === JSON.stringify(predicateOf(draft));

  return (
    <>
      <PageHeader
        above={<ParentLink href="/rules">Rules</ParentLink>}
        title={rule ? <span className="break-all">Edit {rule.name}</span> : "New rule"}
        sentence={
          rule?.mode === "enforce"
            ? "This rule is enforced, so a change applies at once. Backtest a new expression or rate before you save it."
            : "The rule affects no request until you enforce it."
        }
      />
      <div className="grid gap-x-10 gap-y-6 lg:grid-cols-[minmax(0,44rem)_minmax(0,22rem)]">
        <Form
          form={form}
          onSend={(values) => save.mutateAsync(saveOrderOf(values, rule))}
          className="flex min-w-0 flex-col gap-4"
        >
          <Fields form={form} rule={rule} />
          <FormError />
          <div className="flex flex-wrap gap-2">
            <Link
              href={rule ? ruleHref(rule.name) : "/rules"}
              onClick={forget}
              className={buttonClasses("secondary", "md", "mr-auto")}
            >
              Cancel
            </Link>
            <SideButton
              disabledReason={draft.expression.trim() === "" && "Enter an expression first."}
              onSend={() => backtest.mutateAsync({ ...predicateOf(draft), name: rule?.name })}
            >
              Run backtest
            </SideButton>
            <SubmitButton>Save rule</SubmitButton>
          </div>
          {backtest.data && isTested && (
            <Section title="Backtest" id="backtest">
              <BacktestResult backtestId={backtest.data.backtestId} />
            </Section>
          )}
        </Form>
        <Section title="What an expression can use" id="reference">
          <ExpressionReference />
        </Section>
      </div>
    </>
  );
}

function Fields({ form, rule }: { form: FormState<RuleDraft>; rule: Rule | undefined }) {
  const { values: draft, field: bind } = form;
  const hasRate = draft.limit.trim() !== "";
  const kept = rule?.expiresAt ? `Empty: at ${rule.expiresAt.slice(0, 16).replace("T", " ")} UTC.` : undefined;
  return (
    <>
      <div className="grid gap-4 sm:grid-cols-[1fr_2fr]">
        <TextField
          label="Name"
          {...bind("name", { required: true })}
          disabled={rule !== undefined}
          placeholder="large-transfers"
          autoComplete="off"
        />
        <TextField label="Description" {...bind("description")} maxLength={500} autoComplete="off" />
      </div>
      <ExpressionField form={form} />
      <div className="grid gap-4 sm:grid-cols-3">
        <TextField
          label="Only beyond (requests)"
          type="number"
          min={1}
          {...bind("limit")}
          hint="Empty: every request matches."
        />
        <DurationField label="Within" hint="Such as 10s or 5m." form={form} name="seconds" disabled={!hasRate} />
        <SelectField label="Counted for" options={scopes} {...bind("per")} disabled={!hasRate} />
        <SelectField
          label="Action"
          options={actions}
          {...bind("action")}
          hint={actions.find(({ value }) => value === draft.action)?.hint}
        />
        <DurationField
          label="Hold for"
          hint="Such as 30m, at most 12h."
          form={form}
          name="holdSeconds"
          disabled={draft.action !== "hold"}
        />
        <DurationField label="Expires after" endless="never" isOptional hint={kept} form={form} name="expiresAt" />
      </div>
      <TextField
        label="Reason"
        {...bind("reason")}
        maxLength={500}
        hint="Optional; recorded in the history and the audit log."
      />
    </>
  );
}
