"use client";
import { useState } from "react";
import { FormProblem } from "@/live/problem";
import { plural } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Form, FormError, SubmitButton } from "@/ui/forms/form";
import { useForm } from "@/ui/forms/use-form";
import { Mark } from "@/ui/mark";

/** POSTs to a link, as mail clients do. Returns the links of the address's other subscriptions; null if it has no subscription. */
async function unsubscribe(link: string): Promise<string[] | null> {
  const response = await fetch(link, { method: "POST" }).catch(() => null);
  if (response?.status === 404) return null;
  if (!response?.ok) throw new FormProblem("That is not possible at the moment. Try again in a minute.");
  return ((await response.json()) as { others: string[] }).others;
}

export function UnsubscribePanel() {
  const form = useForm({});
  const [others, setOthers] = useState<string[] | null>(null);
  async function send(): Promise<void> {
    let left = others === null ? await unsubscribe(window.location.href) : [];
    if (left === null) throw new FormProblem("No subscription matches this link. It may have been removed already.");
    for (const link of others ?? []) left = (await unsubscribe(link)) ?? [];
    setOthers(left);
  }
  return (
    <main className="mx-auto flex min-h-dvh max-w-md flex-col justify-center gap-4 px-6 py-10">
      <div className="flex items-center gap-2 font-semibold text-base tracking-tight">
        <Mark className="size-6 text-accent" />
        Redoubt
      </div>
      <div>
        <h1 className="font-semibold text-xl tracking-tight">Unsubscribe from alerts</h1>
        <p className="mt-1 text-ink-soft">This removes the subscription through which you received this link.</p>
      </div>
      {others?.length === 0 ? (
        <Banner tone="good" title="Done: this address gets no more alerts." urgent />
      ) : (
        <Form form={form} onSend={send} className="flex flex-col gap-4">
          {others && (
            <Banner tone="warn" title="This subscription is removed, but the address still gets alerts" urgent>
              It has {plural(others.length, "other subscription")}.
            </Banner>
          )}
          <FormError />
          <SubmitButton className="self-start">{others ? "Unsubscribe from all" : "Unsubscribe"}</SubmitButton>
        </Form>
      )}
    </main>
  );
}
