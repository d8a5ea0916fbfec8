"use client";
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatCount, plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ErrorText } from "@/ui/error-text";
import { SelectField, TextField } from "@/ui/field";
import { ConfirmButton } from "@/ui/forms/confirm";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { ProgressBar } from "@/ui/progress";
import { Time } from "@/ui/time";
import { useFormDraft } from "../shell/use-draft";
import { usePermission } from "../shell/use-permission";
import { ChangesTable } from "./changes-table";
import { filterOf } from "./filter";
import { PlanButton } from "./plan-button";

type Check = Answers["history"]["checks"]["checks"][number];

const POLL_MS = 500;

export function CheckSection() {
  const trpc = useTRPC();
  const mayCheck = usePermission("history.check");
  const { data, refetch } = useQuery({
    ...trpc.history.checks.queryOptions(),
    refetchInterval: ({ state }) => (state.data?.checks[0]?.state === "running" ? POLL_MS : beatMs),
  });
  const applications = useQuery(trpc.applications.status.queryOptions()).data;
  const start = useMutation(trpc.history.check.mutationOptions({ onSuccess: () => refetch() }));
  const cancel = useMutation(trpc.history.cancelCheck.mutationOptions({ onSuccess: () => refetch() }));
  const form = useForm({ hash: "", since: "" });
  useFormDraft(form, "history check");
  const [check] = data?.checks ?? [];
  const versions = [
    ...(applications?.versions ?? []),
    ...(applications?.candidate ? [{ ...applications.candidate, state: "candidate" }] : []),
  ];
  const hash = (versions.find((each) => each.hash === form.values.hash) ?? versions[0])?.hash;
  return (
    <div className="flex flex-col gap-3">
      {mayCheck ? (
        <Form
          form={form}
          onSend={({ since }) => start.mutateAsync({ hash, since: filterOf({ since }).since })}
          disabledReason={check?.state === "running" && "A check is running."}
          className="flex flex-wrap items-end gap-3"
        >
          <SelectField
            {...form.field("hash")}
            value={hash ?? ""}
            label="Tests of"
            options={versions.map(({ hash, version, state }) => ({
              value: hash,
              label: `Version ${version} (${state})`,
            }))}
          />
          <TextField label="Only changes since" type="datetime-local" {...form.field("since")} />
          <SubmitButton look={data?.offer ? "primary" : "secondary"}>Run the check</SubmitButton>
          {check?.state === "running" && (
            <ConfirmButton
              question="Stop this check?"
              consequence="A new check starts from the beginning."
              action="Stop the check"
              onConfirm={() => cancel.mutate({ id: check.id })}
            >
              Cancel
            </ConfirmButton>
          )}
          <FormError className="w-full" />
        </Form>
      ) : (
        <p className="text-ink-faint">A check requires the reviewer, approver or admin role.</p>
      )}
      <ErrorText error={cancel.error} />
      {check?.state === "running" && (
        <div className="flex max-w-xl flex-col gap-1">
          <ProgressBar label="Progress of the check" done={Math.floor(100 * check.progress)} total={100} />
          <p className="text-ink-soft">
            {plural(check.counts.checked, "change")} checked, {formatCount(check.counts.failed)} failed.
          </p>
        </div>
      )}
      {(check?.state === "failed" || check?.state === "cancelled") && (
        <Banner tone="warn" title="The check did not finish">
          {check.problem ?? "It was cancelled."}
        </Banner>
      )}
      {check?.state === "finished" && <Result check={check} />}
    </div>
  );
}

function titleOf({ counts: { failed, unjudged }, version: { version } }: Check): string {
  const tests = `the tests of version ${version}`;
  if (failed > 0) return `${plural(failed, "change fails", "changes fail")} ${tests}`;
  return unjudged > 0 ? `No change that could be judged fails ${tests}` : `No change fails ${tests}`;
}

function Result({ check }: { check: Check }) {
  const { id, counts, startedAt, startedBy, since, droppedBefore } = check;
  const { data, error } = useQuery(useTRPC().history.checkStatus.queryOptions({ id }));
  const from = since ?? droppedBefore;
  return (
    <>
      <Banner tone={counts.failed > 0 ? "bad" : counts.unjudged > 0 ? "warn" : "good"} title={titleOf(check)}>
        {formatCount(counts.passed)} of {plural(counts.checked, "change")} passed
        {counts.unjudged > 0 && `, ${formatCount(counts.unjudged)} cannot be judged`}
        {counts.repaired > 0 && `, ${formatCount(counts.repaired)} already repaired`}. Checked by {inert(startedBy)} at{" "}
        <Time iso={startedAt} />
        {from !== null && (
          <>
            , back to <Time iso={from} />
          </>
        )}
        .
      </Banner>
      <ErrorText error={error} />
      {data !== undefined && data.failed.length > 0 && (
        <>
          <ChangesTable label="Changes that fail" changes={data.failed} />
          <div className="flex flex-wrap items-center gap-2">
            <PlanButton
              selection={{ check: id }}
            >{`Plan to remove ${plural(counts.failed, "failing change")}`}</PlanButton>
            <PlanButton selection={{ check: id }} redo look="secondary">
              Plan to run again instead
            </PlanButton>
            {data.failed.length < counts.failed && (
              <p className="text-ink-faint text-xs">The first {data.failed.length} are listed.</p>
            )}
          </div>
        </>
      )}
      {data !== undefined && data.unjudged.length > 0 && (
        <>
          <h3 className="font-medium text-ink-soft text-xs">Cannot be judged, and not part of a plan</h3>
          <ChangesTable label="Changes that cannot be judged" changes={data.unjudged} />
        </>
      )}
    </>
  );
}
