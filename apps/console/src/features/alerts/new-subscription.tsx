"use client";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { type FormEvent, useState } from "react";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { Senders } from "@/live/types";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { SelectField, TextField } from "@/ui/field";
import { type Channel, channels, channelTexts } from "./channels";
import { type Filter, FilterFields } from "./filter-fields";

/** The sender that must be configured before a channel can be used. */
const needs: Partial<Record<Channel, (senders: Senders) => unknown>> = {
  email: ({ mail }) => mail,
  xmpp: ({ xmpp }) => xmpp,
  sms: ({ sms }) => sms,
};

function Missing() {
  return (
    <span className="text-warn">
      Nothing can be sent until{" "}
      <a href="#set-up" className="underline">
        this channel is configured
      </a>
      .
    </span>
  );
}

export function NewSubscription() {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [channel, setChannel] = useState<Channel>("email");
  const [address, setAddress] = useState("");
  const [filter, setFilter] = useState<Filter>({ minimumSeverity: "warning", afterMinutes: 0 });
  const add = useMutation(
    trpc.subscriptions.add.mutationOptions({
      onSuccess: () => setAddress(""),
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.subscriptions.pathKey() }),
    }),
  );
  const problem = add.isError ? problemOf(add.error) : null;
  const { title: _title, ...field } = channelTexts[channel];
  const senders = useQuery({ ...trpc.senders.show.queryOptions(), refetchInterval: beatMs }).data;
  const isMissing = senders !== undefined && needs[channel]?.(senders) === null;
  function submit(event: FormEvent) {
    event.preventDefault();
    add.mutate({ channel, address: address.trim(), kinds: [], ...filter });
  }
  return (
    <form onSubmit={submit} className="flex max-w-5xl flex-col gap-3">
      <div className="grid items-start gap-3 md:grid-cols-[130px_minmax(0,1fr)_170px_230px_auto]">
        <SelectField
          label="Channel"
          value={channel}
          onChange={(event) => setChannel(channels.find((each) => each === event.target.value) ?? "email")}
          options={channels.map((each) => ({ value: each, label: channelTexts[each].title }))}
        />
        <TextField
          {...field}
          {...(isMissing && { hint: <Missing /> })}
          value={address}
          onChange={(event) => setAddress(event.target.value)}
          error={problem?.fields.address}
          required
        />
        <FilterFields filter={filter} onChange={setFilter} />
        <Button type="submit" look="primary" className="md:mt-[21px]" disabled={add.isPending}>
          Subscribe
        </Button>
      </div>
      {problem !== null && problem.fields.address === undefined && (
        <Banner tone="bad" title={problem.sentence} urgent />
      )}
    </form>
  );
}
