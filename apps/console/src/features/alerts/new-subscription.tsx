"use client";
import { useMutation, useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { beatMs } from "@/live/freshness";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Senders } from "@/live/types";
import { Banner } from "@/ui/banner";
import { buttonClasses } from "@/ui/button";
import { SelectField, TextField } from "@/ui/field";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { useFormDraft } from "../shell/use-draft";
import { usePermission } from "../shell/use-permission";
import { type Channel, channels, channelTexts } from "./channels";
import { FilterFields, filterOf, type SubscriptionValues } from "./filter-fields";
import { MailServerDialog } from "./mail-server-dialog";

/** The sender that must be configured before a channel can be used. */
const needs: Partial<Record<Channel, (senders: Senders) => unknown>> = {
  email: ({ mail, usesMailbox }) => usesMailbox ?? mail,
  xmpp: ({ xmpp }) => xmpp,
  sms: ({ sms }) => sms,
};

/** The mail server can be set up right here, because most first subscriptions need it. */
function Missing({ channel }: { channel: Channel }) {
  const mayConfigure = usePermission("alert.configure");
  const isMail = channel === "email";
  const action = isMail ? (
    <DialogButton size="sm" dialog={(close) => <MailServerDialog server={null} onClose={close} />}>
      Set up the mail server…
    </DialogButton>
  ) : (
    <Link href="/alerts/channels" className={buttonClasses("secondary", "sm")}>
      Set up the channel
    </Link>
  );
  return (
    <Banner
      tone="warn"
      title={isMail ? "E-mail needs a mail server" : `${channelTexts[channel].title} needs an account to send from`}
      action={mayConfigure ? action : undefined}
    >
      Nothing can be sent on this channel until an administrator has set it up.
    </Banner>
  );
}

export function NewSubscription() {
  const trpc = useTRPC();
  const form = useForm<SubscriptionValues>({
    channel: "email",
    address: "",
    minimumSeverity: "warning",
    afterMinutes: "0",
    repeatMinutes: "",
    topics: [],
  });
  useFormDraft(form, "subscription");
  const add = useMutation(
    trpc.subscriptions.add.mutationOptions(useRefresh(trpc.subscriptions.pathKey(), () => form.resetField("address"))),
  );
  const { channel } = form.values;
  const { title: _title, ...field } = channelTexts[channel];
  const senders = useQuery({ ...trpc.senders.show.queryOptions(), refetchInterval: beatMs }).data;
  return (
    <Form
      form={form}
      onSend={(values) =>
        add.mutateAsync({ channel: values.channel, address: values.address.trim(), ...filterOf(values) })
      }
      className="flex flex-col gap-3"
    >
      {senders !== undefined && needs[channel]?.(senders) === null && <Missing channel={channel} />}
      <div className="grid max-w-4xl items-start gap-3 md:grid-cols-3">
        <SelectField
          label="Channel"
          {...form.field("channel")}
          options={channels.map((each) => ({ value: each, label: channelTexts[each].title }))}
        />
        <TextField {...field} className="md:col-span-2" {...form.field("address", { required: true })} />
        <FilterFields form={form} />
        <SubmitButton className="justify-self-start">Subscribe</SubmitButton>
      </div>
      <FormError />
    </Form>
  );
}
