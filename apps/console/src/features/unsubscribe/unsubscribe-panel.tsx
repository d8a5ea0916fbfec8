"use client";
import { useState } from "react";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Mark } from "@/ui/mark";

type Outcome = "unsubscribed" | "unknown" | "unavailable";

const sentences: Record<Outcome, string> = {
  unsubscribed: "Done: this address gets no more alerts.",
  unknown: "No subscription matches this link. It may have been removed already.",
  unavailable: "That is not possible at the moment. Try again in a minute.",
};

async function unsubscribe(): Promise<Outcome> {
  // POST to the page's own URL, as mail clients do.
  const response = await fetch(window.location.href, { method: "POST" }).catch(() => null);
  if (response?.ok === true) return "unsubscribed";
  return response?.status === 404 ? "unknown" : "unavailable";
}

export function UnsubscribePanel() {
  const [outcome, setOutcome] = useState<Outcome | null>(null);
  const [isBusy, setBusy] = useState(false);
  const press = async () => {
    setBusy(true);
    setOutcome(await unsubscribe());
    setBusy(false);
  };
  return (
    <main className="mx-auto flex min-h-dvh max-w-md flex-col justify-center gap-4 px-6 py-10">
      <div className="flex items-center gap-2 font-semibold text-base tracking-tight">
        <Mark className="size-6 text-accent" />
        Redoubt
      </div>
      <div>
        <h1 className="font-semibold text-xl tracking-tight">Unsubscribe from alerts</h1>
        <p className="mt-1 text-ink-soft">
          Alerts to the address that received this link will stop. Other subscriptions are not affected.
        </p>
      </div>
      {outcome !== null && (
        <Banner tone={outcome === "unsubscribed" ? "good" : "warn"} title={sentences[outcome]} urgent />
      )}
      {outcome !== "unsubscribed" && (
        <Button look="primary" className="self-start" disabled={isBusy} onClick={() => void press()}>
          Unsubscribe
        </Button>
      )}
    </main>
  );
}
