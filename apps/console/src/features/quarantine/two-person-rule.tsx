"use client";
/** Shows and changes for which quarantine reasons a release needs two people. */
import { type QuarantineReason, quarantineReasons } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import { Button } from "@/ui/button";
import { CheckField } from "@/ui/field";
import { Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";
import { usePermission } from "../shell/use-permission";
import { reasonTitles } from "./words";

function describe(reasons: readonly QuarantineReason[]): string {
  if (reasons.length === 0) return "Off: one reviewer can release any request.";
  const which = reasons.map((reason) => reasonTitles[reason]).join(", ");
  return `On: a second person with the approver role must agree to ${
    reasons.length === quarantineReasons.length ? "every release" : `the release of a request stopped by: ${which}`
  }.`;
}

export function TwoPersonRule() {
  const trpc = useTRPC();
  const mayChange = usePermission("quarantine.configure");
  const [isOpen, setOpen] = useState(false);
  const { data: rule, error } = useQuery(trpc.quarantine.twoPersonRule.queryOptions());
  return (
    <Section id="two-person-rule" title="Two-person rule">
      {rule === undefined ? (
        <Unavailable error={error} what="the two-person rule" />
      ) : (
        <p className="mb-2 text-ink-soft">{describe(rule.reasons)}</p>
      )}
      {mayChange && rule !== undefined && (
        <Button size="sm" onClick={() => setOpen(true)}>
          Change…
        </Button>
      )}
      {isOpen && rule !== undefined && <RuleDialog reasons={rule.reasons} onClose={() => setOpen(false)} />}
    </Section>
  );
}

function RuleDialog({ reasons, onClose }: { reasons: QuarantineReason[]; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const reason = useReason();
  const [chosen, setChosen] = useState(reasons);
  const onSuccess = async () => {
    await queryClient.invalidateQueries({ queryKey: trpc.quarantine.pathKey() });
    onClose();
  };
  const save = useMutation(trpc.quarantine.setTwoPersonRule.mutationOptions({ onSuccess }));
  const toggle = (one: QuarantineReason) =>
    setChosen(chosen.includes(one) ? chosen.filter((each) => each !== one) : [...chosen, one]);
  return (
    <FormDialog
      title="Two-person rule"
      description="It also applies to requests that are in quarantine now. Only a user with the approver role can agree to a release, so add one first."
      action="Save"
      sending={save}
      onSend={() => reason.isGiven() && save.mutate({ reasons: chosen, reason: reason.text })}
      onClose={onClose}
    >
      <fieldset className="grid gap-2 sm:grid-cols-2">
        <legend className="mb-2 font-medium">Two people release a request stopped by</legend>
        {quarantineReasons.map((each) => (
          <CheckField
            key={each}
            label={reasonTitles[each]}
            checked={chosen.includes(each)}
            onChange={() => toggle(each)}
          />
        ))}
      </fieldset>
      <ReasonField reason={reason} />
    </FormDialog>
  );
}
