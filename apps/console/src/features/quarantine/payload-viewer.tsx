"use client";
import { useMutation } from "@tanstack/react-query";
import { lazy, Suspense } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { QuarantineItem } from "@/live/types";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { usePermission } from "../shell/use-permission";
import { Triggers } from "./reduced-attack";
import type { ReviewReason } from "./review-reason";
import { Key, keys } from "./shortcuts";

const PayloadForms = lazy(() => import("./payload-forms"));

/** Fetches the bytes only on request: reading them needs a separate permission and is audited. */
export function PayloadViewer({ item, reason }: { item: QuarantineItem; reason: ReviewReason }) {
  const { requestId } = item;
  const mayReadMasked = usePermission("payload.read");
  const mayUnmask = usePermission("payload.unmask");
  const payload = useMutation(useTRPC().quarantine.payload.mutationOptions());
  const show = (unmask: boolean) => {
    if (unmask || !mayReadMasked) reason.require((text) => payload.mutate({ requestId, reason: text, unmask }));
    else payload.mutate({ requestId });
  };
  return (
    <section aria-label="Payload" className="flex flex-col items-start gap-2 border-line border-t pt-4">
      <h3 className="font-semibold">Payload</h3>
      {!mayUnmask && (
        <p className="text-ink-soft">Your role sees what is known about the request, but not its payload.</p>
      )}
      {mayUnmask && payload.data === undefined && (
        <p className="flex flex-wrap items-center gap-x-3 gap-y-1">
          <Button aria-keyshortcuts={keys.payload} disabled={payload.isPending} onClick={() => show(false)}>
            Show payload <Key name={keys.payload} />
          </Button>
          <span className="text-ink-faint text-xs">
            Sensitive and confidential fields stay masked.
            {!mayReadMasked && " The audit log records this review's reason."}
          </span>
        </p>
      )}
      {payload.error !== null && <Banner tone="bad" title={problemOf(payload.error).sentence} urgent />}
      {payload.data !== undefined && (
        <Suspense>
          <Triggers item={item} payload={payload.data} onRefresh={() => payload.mutate(payload.variables)} />
          <PayloadForms payload={payload.data} />
        </Suspense>
      )}
      {payload.data !== undefined && payload.data.maskedFields.length > 0 && (
        <Button size="sm" onClick={() => show(true)}>
          Show confidential values
        </Button>
      )}
    </section>
  );
}
