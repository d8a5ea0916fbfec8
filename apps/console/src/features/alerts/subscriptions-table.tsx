"use client";
import { useMutation } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Delivery, Subscription } from "@/live/types";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { ConfirmButton } from "@/ui/forms/confirm";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Form, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";
import { usePage } from "@/ui/use-page";
import { channelTexts } from "./channels";
import { deliveryTones } from "./deliveries-table";
import { EditSubscription, PauseSubscription } from "./edit-subscription";
import { delayTitle, repeatTitle, severityTitles } from "./filter-fields";
import { topicTexts } from "./topic-fields";

const rowsShown = 20;
const tones: Record<Subscription["state"], Tone> = { unverified: "warn", active: "good", flagged: "bad" };

/** The error of the last attempt for each subscription whose delivery failed. */
function objectionsIn(newestFirst: readonly Delivery[]): ReadonlyMap<string, string> {
  const last = new Map<string, Delivery["attempts"][number]>();
  for (const { subscriptionId, attempts } of newestFirst) {
    const attempt = attempts.at(-1);
    if (attempt && attempt.at > (last.get(subscriptionId)?.at ?? "")) last.set(subscriptionId, attempt);
  }
  return new Map([...last].flatMap(([id, { ok, reply }]) => (ok ? [] : [[id, reply] as const])));
}

const detailsOf = ({ topics, afterMinutes, repeatMinutes }: Subscription): string[] => [
  ...(topics.length > 0 ? [topics.map((topic) => topicTexts[topic].label).join(", ")] : []),
  ...(afterMinutes > 0 ? [delayTitle(afterMinutes)] : []),
  ...(repeatMinutes > 0 ? [`Critical: ${repeatTitle(repeatMinutes).toLowerCase()} until acknowledged`] : []),
];

export interface SubscriptionsTableProps {
  readonly subscriptions: readonly Subscription[];
  /** The most recent ones, newest first. */
  readonly deliveries: readonly Delivery[];
}

export function SubscriptionsTable({ subscriptions, deliveries }: SubscriptionsTableProps) {
  const objections = objectionsIn(deliveries);
  // An address that has just been added needs its code, so it must be on the first page.
  const unverifiedFirst = subscriptions.toSorted(
    (one, other) => Number(one.verifiedAt !== null) - Number(other.verifiedAt !== null),
  );
  const isPaged = subscriptions.length > rowsShown;
  const { shown, pager } = usePage(isPaged ? unverifiedFirst : subscriptions, "subscriptions", rowsShown);
  return (
    <>
      <Table label="Subscriptions" stacks>
        <Head titles={["Address", "Channel", "Severity", "Status", "Owner", { unseen: "Actions" }]} />
        <tbody>
          {shown.map((subscription) => (
            <SubscriptionRow
              key={subscription.subscriptionId}
              subscription={subscription}
              objection={objections.get(subscription.subscriptionId)}
              deliveries={deliveries}
            />
          ))}
        </tbody>
      </Table>
      {pager}
    </>
  );
}

interface SubscriptionRowProps {
  readonly subscription: Subscription;
  readonly objection: string | undefined;
  readonly deliveries: readonly Delivery[];
}

function SubscriptionRow({ subscription, objection, deliveries }: SubscriptionRowProps) {
  const error = subscription.flaggedBecause ?? objection;
  return (
    <Row>
      <RowHeader className="break-all xl:min-w-52">{inert(subscription.address)}</RowHeader>
      <Cell>{channelTexts[subscription.channel].title}</Cell>
      <Cell data-label="Severity">
        {severityTitles[subscription.minimumSeverity]}
        {detailsOf(subscription).map((detail) => (
          <span key={detail} className="block text-2xs text-ink-faint leading-[14px]">
            {detail}
          </span>
        ))}
      </Cell>
      <Cell>
        <State subscription={subscription} />
        {error !== undefined && (
          <span className="block max-w-72 break-words text-2xs text-bad">Last error: {inert(error)}</span>
        )}
      </Cell>
      <Cell data-label="Owner">{inert(subscription.owner)}</Cell>
      <Cell className="text-right">
        <Actions subscription={subscription} deliveries={deliveries} />
      </Cell>
    </Row>
  );
}

function State({ subscription: { state, isOwnerDisabled, pause } }: { subscription: Subscription }) {
  if (isOwnerDisabled) return <Status tone="warn">paused: owner disabled</Status>;
  if (pause === null) return <Status tone={tones[state]}>{state === "flagged" ? "failing" : state}</Status>;
  return (
    <>
      <Status tone="warn">paused</Status>
      <span className="block text-2xs text-ink-faint leading-[14px]">
        until {pause.until === null ? "it is resumed" : <Time iso={pause.until} />}
      </span>
    </>
  );
}

function Actions({ subscription, deliveries }: Omit<SubscriptionRowProps, "objection">) {
  const { subscriptionId, address, verifiedAt, pause } = subscription;
  const trpc = useTRPC();
  const refresh = useRefresh(trpc.subscriptions.pathKey());
  const testSend = useMutation(trpc.subscriptions.testSend.mutationOptions(refresh));
  const resume = useMutation(trpc.subscriptions.resume.mutationOptions(refresh));
  const remove = useMutation(trpc.subscriptions.remove.mutationOptions(refresh));
  const test = deliveries.find(({ deliveryId }) => deliveryId === testSend.data?.deliveryId) ?? testSend.data;
  const failure = testSend.error ?? resume.error ?? remove.error;
  return (
    <span className="flex flex-wrap items-center gap-2 sm:justify-end">
      {failure !== null && <span className="text-bad text-xs">{problemOf(failure).sentence}</span>}
      <span role="status" className="text-xs">
        {test && <Status tone={deliveryTones[test.state]}>Test {test.state}</Status>}
      </span>
      {verifiedAt === null ? (
        <VerifyForm subscriptionId={subscriptionId} address={address} />
      ) : (
        <Button
          size="sm"
          aria-label={`Send test to ${address}`}
          disabled={testSend.isPending}
          onClick={() => testSend.mutate({ subscriptionId })}
        >
          Send test
        </Button>
      )}
      {pause !== null && (
        <Button
          size="sm"
          aria-label={`Resume ${address}`}
          disabled={resume.isPending}
          onClick={() => resume.mutate({ subscriptionId })}
        >
          Resume
        </Button>
      )}
      {pause === null && verifiedAt !== null && (
        <DialogButton
          size="sm"
          aria-label={`Pause ${address}`}
          dialog={(close) => <PauseSubscription subscription={subscription} onClose={close} />}
        >
          Pause…
        </DialogButton>
      )}
      <DialogButton
        size="sm"
        aria-label={`Edit ${address}`}
        dialog={(close) => <EditSubscription subscription={subscription} onClose={close} />}
      >
        Edit…
      </DialogButton>
      <ConfirmButton
        size="sm"
        look="ghost"
        aria-label={`Remove ${address}`}
        disabled={remove.isPending}
        question="Remove this subscription?"
        consequence={`It sends no more alerts to ${inert(address)}. A new subscription must be verified again.`}
        action="Remove subscription"
        onConfirm={() => remove.mutate({ subscriptionId })}
      >
        Remove
      </ConfirmButton>
    </span>
  );
}

function VerifyForm({ subscriptionId, address }: { subscriptionId: string; address: string }) {
  const trpc = useTRPC();
  const form = useForm({ code: "" });
  const refresh = useRefresh(trpc.subscriptions.pathKey());
  const verify = useMutation(trpc.subscriptions.verify.mutationOptions(refresh));
  const resend = useMutation(
    trpc.subscriptions.resendCode.mutationOptions({ ...refresh, onMutate: () => form.reset() }),
  );
  const { error, ...code } = form.field("code", { required: true });
  const failure = error ?? form.formState.errors.root?.message ?? (resend.error && problemOf(resend.error).sentence);
  return (
    <Form
      form={form}
      onSend={(values) => verify.mutateAsync({ subscriptionId, ...values })}
      className="flex flex-wrap items-center gap-2 sm:justify-end"
    >
      {!failure && resend.isSuccess && (
        <span role="status" className="text-ink-soft text-xs">
          A new code is queued
        </span>
      )}
      {failure && (
        <span role="alert" className="text-bad text-xs">
          {failure}
        </span>
      )}
      <input
        aria-label={`Verification code for ${address}`}
        aria-invalid={error !== undefined}
        placeholder="code"
        inputMode="numeric"
        autoComplete="one-time-code"
        {...code}
        className="h-7 w-24 rounded-md border border-line-strong bg-surface px-2 font-mono text-xs aria-invalid:border-bad"
      />
      <SubmitButton size="sm">Verify</SubmitButton>
      <Button
        size="sm"
        aria-label={`Resend code to ${address}`}
        disabled={resend.isPending}
        onClick={() => resend.mutate({ subscriptionId })}
      >
        Resend code
      </Button>
    </Form>
  );
}
