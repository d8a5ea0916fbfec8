"use client";
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Subscription } from "@/live/types";
import { toLocalInput } from "@/text/format";
import { inert } from "@/text/inert";
import { TextField } from "@/ui/field";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { useOwnName } from "../shell/use-permission";
import { channelTexts } from "./channels";
import { FilterFields, filterOf, type SubscriptionValues } from "./filter-fields";

interface DialogProps {
  readonly subscription: Subscription;
  readonly onClose: () => void;
}

const nameOf = ({ channel, address }: Subscription) => (
  <span className="wrap-anywhere">
    {channelTexts[channel].title}: {inert(address)}
  </span>
);

export function EditSubscription({ subscription, onClose }: DialogProps) {
  const { subscriptionId, channel, owner, minimumSeverity, afterMinutes, topics, repeatMinutes } = subscription;
  const trpc = useTRPC();
  const isOwn = useOwnName() === owner;
  const times = { afterMinutes: String(afterMinutes), repeatMinutes: String(repeatMinutes) };
  const form = useForm<SubscriptionValues>({ channel, address: "", minimumSeverity, topics, ...times });
  const update = useMutation(
    trpc.subscriptions.update.mutationOptions(useRefresh(trpc.subscriptions.pathKey(), onClose)),
  );
  const { type, placeholder } = channelTexts[channel];
  return (
    <FormDialog
      title="Edit subscription"
      description={nameOf(subscription)}
      action="Save"
      form={form}
      onSend={(values) =>
        update.mutateAsync({ subscriptionId, ...filterOf(values), address: values.address.trim() || undefined })
      }
      onClose={onClose}
    >
      <div className="grid items-start gap-4 sm:grid-cols-2">
        <FilterFields form={form} />
      </div>
      {isOwn && (
        <TextField
          label="New address"
          type={type}
          placeholder={placeholder}
          hint="Leave empty to keep the current one. A new address replaces it at once, and gets alerts after you verify it."
          autoComplete="off"
          spellCheck={false}
          {...form.field("address")}
        />
      )}
    </FormDialog>
  );
}

export function PauseSubscription({ subscription, onClose }: DialogProps) {
  const trpc = useTRPC();
  const form = useForm({ until: "" });
  const pause = useMutation(
    trpc.subscriptions.pause.mutationOptions(useRefresh(trpc.subscriptions.pathKey(), onClose)),
  );
  const { subscriptionId } = subscription;
  return (
    <FormDialog
      title="Pause subscription"
      description={nameOf(subscription)}
      action="Pause"
      form={form}
      onSend={({ until }) => pause.mutateAsync({ subscriptionId, until: until ? new Date(until).toJSON() : null })}
      onClose={onClose}
    >
      <TextField
        label="Until"
        type="datetime-local"
        min={toLocalInput(Date.now())}
        hint="Leave empty to pause it until you resume it. It then gets the open incidents that nobody has acknowledged."
        {...form.field("until")}
      />
    </FormDialog>
  );
}
