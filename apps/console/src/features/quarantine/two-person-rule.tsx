"use client";
/** Shows and changes for which quarantine reasons a release needs two people. */
import { type QuarantineReason, quarantineReasons } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { CheckField } from "@/ui/field";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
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
  const { data: rule, error } = useQuery(trpc.quarantine.twoPersonRule.queryOptions());
  return (
    <Section id="two-person-rule" title="Two-person rule">
      {rule === undefined ? (
        <Unavailable error={error} what="the two-person rule" />
      ) : (
        <p className="mb-2 text-ink-soft">{describe(rule.reasons)}</p>
      )}
      {mayChange && rule !== undefined && (
        <DialogButton size="sm" dialog={(close) => <RuleDialog reasons={rule.reasons} onClose={close} />}>
          Change…
        </DialogButton>
      )}
    </Section>
  );
}

function RuleDialog({ reasons, onClose }: { reasons: QuarantineReason[]; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const form = useForm({ reasons, reason: "" });
  const onSuccess = async () => {
    await queryClient.invalidateQueries({ queryKey: trpc.quarantine.pathKey() });
    onClose();
  };
  const save = useMutation(trpc.quarantine.setTwoPersonRule.mutationOptions({ onSuccess }));
  return (
    <FormDialog
      title="Two-person rule"
      description="It also applies to requests that are in quarantine now. Only a user with the approver role can agree to a release, so add one first."
      action="Save"
      form={form}
      onSend={(values) => save.mutateAsync(values)}
      onClose={onClose}
    >
      <fieldset className="grid gap-2 sm:grid-cols-2">
        <legend className="mb-2 font-medium">Two people release a request stopped by</legend>
        {quarantineReasons.map((each) => (
          <CheckField key={each} label={reasonTitles[each]} value={each} {...form.register("reasons")} />
        ))}
      </fieldset>
      <ReasonField form={form} />
    </FormDialog>
  );
}
