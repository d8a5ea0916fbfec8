"use client";
import { useMutation } from "@tanstack/react-query";
import { useMemo, useState } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { QuarantineItem, QuarantinePayload } from "@/live/types";
import { formatBytes, formatCount } from "@/text/format";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";
import { Tabs } from "@/ui/tabs";
import { usePermission } from "../shell/use-permission";
import { Frame, Marked } from "./frame";
import { bytesOf, decoded, hexLines, shownBytesMax, textSegments } from "./payload";
import { ReducedAttack } from "./reduced-attack";

/** Fetches the bytes only on request: reading them needs a separate permission and is audited. */
export function PayloadViewer({ item: { requestId, samePayload } }: { item: QuarantineItem }) {
  const trpc = useTRPC();
  const payload = useMutation(trpc.quarantine.payload.mutationOptions());
  const show = (reason: string | undefined) =>
    payload.mutate(reason === undefined ? { requestId } : { requestId, reason, unmask: true });
  return (
    <>
      {payload.data === undefined ? (
        <PayloadForm onShow={show} isPending={payload.isPending} error={payload.error} />
      ) : (
        <Bytes payload={payload.data} />
      )}
      <ReducedAttack
        requestId={samePayload[0]?.requestId ?? requestId}
        reduced={payload.data?.reduced}
        onRefresh={() => show(payload.variables?.reason)}
      />
    </>
  );
}

interface PayloadFormProps {
  onShow: (reason: string | undefined) => void;
  isPending: boolean;
  error: unknown;
}

function PayloadForm({ onShow, isPending, error }: PayloadFormProps) {
  const mayReadMasked = usePermission("payload.read");
  const mayUnmask = usePermission("payload.unmask");
  const [reason, setReason] = useState("");
  if (!mayReadMasked && !mayUnmask) {
    return <p className="text-ink-soft">Your role sees what is known about the request, but not its payload.</p>;
  }
  return (
    <form
      className="flex flex-wrap items-end gap-2"
      onSubmit={(event) => {
        event.preventDefault();
        onShow(reason.trim() || undefined);
      }}
    >
      <TextField
        className="min-w-64 flex-1"
        label="Why you need to read the payload"
        hint={mayReadMasked ? "Without a reason, confidential fields stay masked." : "Recorded in the audit log."}
        value={reason}
        onChange={(event) => setReason(event.target.value)}
        required={!mayReadMasked}
        minLength={3}
        maxLength={500}
      />
      <Button type="submit" disabled={isPending} className="mb-[21px]">
        Show payload
      </Button>
      {error !== null && <Banner tone="bad" title={problemOf(error).sentence} urgent className="w-full" />}
    </form>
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
