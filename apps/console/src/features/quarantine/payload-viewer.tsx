"use client";
import { useMutation } from "@tanstack/react-query";
import { useMemo } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { QuarantineItem, QuarantinePayload } from "@/live/types";
import { formatBytes, formatCount } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Tabs } from "@/ui/tabs";
import type { Reason } from "../shell/reason-field";
import { usePermission } from "../shell/use-permission";
import { Frame, Marked } from "./frame";
import { bytesOf, decoded, hexLines, shownBytesMax, textSegments } from "./payload";
import { ReducedAttack } from "./reduced-attack";
import { requireReason } from "./review-reason";

/** Fetches the bytes only on request: reading them needs a separate permission and is audited. */
export function PayloadViewer({ item: { requestId, samePayload }, reason }: { item: QuarantineItem; reason: Reason }) {
  const trpc = useTRPC();
  const mayReadMasked = usePermission("payload.read");
  const mayUnmask = usePermission("payload.unmask");
  const payload = useMutation(trpc.quarantine.payload.mutationOptions());
  const show = (unmask: boolean) => {
    if (!unmask) payload.mutate({ requestId });
    else if (requireReason(reason)) payload.mutate({ requestId, reason: reason.text, unmask });
  };
  return (
    <>
      {!mayUnmask && (
        <p className="text-ink-soft">Your role sees what is known about the request, but not its payload.</p>
      )}
      {mayUnmask && payload.data === undefined && (
        <p className="flex flex-wrap items-center gap-3">
          <Button disabled={payload.isPending} onClick={() => show(!mayReadMasked)}>
            Show payload
          </Button>
          <span className="text-ink-faint text-xs">
            {mayReadMasked
              ? "Confidential fields stay masked."
              : "Recorded in the audit log, with this review's reason."}
          </span>
        </p>
      )}
      {payload.error !== null && (
        <Banner tone="bad" title={problemOf(payload.error).sentence} urgent className="mt-2" />
      )}
      {payload.data !== undefined && <Bytes payload={payload.data} />}
      {payload.data !== undefined && payload.data.maskedFields.length > 0 && (
        <Button size="sm" className="mt-2" onClick={() => show(true)}>
          Show confidential values
        </Button>
      )}
      <ReducedAttack
        requestId={samePayload[0]?.requestId ?? requestId}
        reduced={payload.data?.reduced}
        onRefresh={() => payload.mutate(payload.variables ?? { requestId })}
      />
    </>
  );
}

function Bytes({ payload }: { payload: QuarantinePayload }) {
  const all = useMemo(() => bytesOf(payload.bytesBase64), [payload]);
  const bytes = all.subarray(0, shownBytesMax);
  const cut = bytes.length < payload.sizeBytes;
  return (
    <div>
      <Tabs
        label="Payload as"
        tabs={[
          { value: "text", title: "Text", content: <TextView bytes={bytes} payload={payload} /> },
          { value: "hex", title: "Hex", content: <HexView bytes={bytes} /> },
          { value: "decoded", title: "Decoded", content: <DecodedView bytes={bytes} payload={payload} cut={cut} /> },
        ]}
      />
      <p className="mt-1.5 text-ink-faint text-xs">
        {formatBytes(payload.sizeBytes)}, {payload.contentType}
        {cut && `; the first ${formatCount(bytes.length)} bytes are shown`}
        {payload.maskedFields.length > 0 && `; masked: ${payload.maskedFields.join(", ")}`}
      </p>
    </div>
  );
}

function TextView({ bytes, payload }: { bytes: Uint8Array; payload: QuarantinePayload }) {
  return (
    <Frame label="Payload as text" wrap>
      <Marked segments={textSegments(bytes, payload.matched)} />
    </Frame>
  );
}

function HexView({ bytes }: { bytes: Uint8Array }) {
  const lines = hexLines(bytes).map((line) => `${line.offset}  ${line.hex}  ${line.text}`);
  return (
    <Frame label="Payload as hex" wrap={false}>
      {lines.join("\n")}
    </Frame>
  );
}

interface DecodedViewProps {
  bytes: Uint8Array;
  payload: QuarantinePayload;
  cut: boolean;
}

function DecodedView({ bytes, payload, cut }: DecodedViewProps) {
  const result = cut ? { problem: "It is too long to be decoded here." } : decoded(bytes, payload.contentType);
  if ("problem" in result) return <p className="text-ink-soft">{result.problem}</p>;
  return (
    <Frame label="Payload decoded" wrap>
      {result.text}
    </Frame>
  );
}
