"use client";
/** The notes on an incident, and who was notified of it. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { inert } from "@/text/inert";
import { TextField } from "@/ui/field";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { NameLink } from "@/ui/link";
import { Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { deliveryTones } from "../alerts/deliveries-table";
import { useFormDraft } from "../shell/use-draft";
import { usePermission } from "../shell/use-permission";

export function Activity({ incidentId }: { incidentId: string }) {
  const mayWrite = usePermission("incident.acknowledge");
  const { data, error } = useQuery({
    ...useTRPC().incidents.activity.queryOptions({ incidentId }),
    refetchInterval: beatMs,
  });
  if (data === undefined) return <Unavailable error={error} what="the notes and notifications" />;
  return (
    <>
      {(mayWrite || data.notes.length > 0) && (
        <Section id="notes" title="Notes" className="max-w-3xl">
          {data.notes.map(({ by, at, text }) => (
            <p key={`${at} ${by}`} className="mb-3 break-words">
              <span className="block text-ink-faint text-xs">
                {inert(by)}, <Time iso={at} />
              </span>
              {inert(text)}
            </p>
          ))}
          {mayWrite && <NewNote incidentId={incidentId} />}
        </Section>
      )}
      <Section id="notified" title="Who was notified">
        <Notifications notifications={data.notifications} />
      </Section>
    </>
  );
}

function NewNote({ incidentId }: { incidentId: string }) {
  const trpc = useTRPC();
  const form = useForm({ text: "" });
  useFormDraft(form, `note ${incidentId}`);
  const add = useMutation(
    trpc.incidents.addNote.mutationOptions(useRefresh(trpc.incidents.pathKey(), () => form.reset())),
  );
  return (
    <Form
      form={form}
      onSend={({ text }) => add.mutateAsync({ incidentId, text })}
      className="flex flex-col items-start gap-2"
    >
      <TextField label="New note" className="w-full" autoComplete="off" {...form.field("text", { required: true })} />
      <FormError />
      <SubmitButton size="sm" look="secondary">
        Add note
      </SubmitButton>
    </Form>
  );
}

function Notifications({ notifications }: Pick<Answers["incidents"]["activity"], "notifications">) {
  if (notifications.length === 0)
    return (
      <p className="text-ink-soft">
        No alert about this incident is on record. <NameLink href="/alerts">View subscriptions</NameLink>
      </p>
    );
  return (
    <Table label="Notifications" stacks>
      <Head titles={["To", "Channel", "Message", "Status", "Time"]} />
      <tbody>
        {notifications.map(({ deliveryId, to, channel, subject, state, at }) => (
          <Row key={deliveryId}>
            <RowHeader className="break-all">{inert(to)}</RowHeader>
            <Cell>{channel}</Cell>
            <Cell>{inert(subject)}</Cell>
            <Cell>
              <Status tone={deliveryTones[state]}>{state}</Status>
            </Cell>
            <Cell>
              {(state === "queued" || state === "delayed") && "due "}
              <Time iso={at} />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
