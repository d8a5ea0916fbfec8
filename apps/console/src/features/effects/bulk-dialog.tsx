"use client";
/** Retries or discards the failed deliveries that it lists. Those that fail while it is open stay. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { fixedPreview } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { ReasonField } from "@/ui/forms/fields";
import { afterPreview } from "@/ui/forms/form";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { discardConsequence } from "./discard-dialog";
import { useRefresh } from "./use-refresh";

export type BulkAction = "retry" | "discard";

interface BulkDialogProps {
  name: string;
  action: BulkAction;
  onRetry: (previewId: string) => Promise<unknown>;
  onClose: () => void;
}

const retryConsequence = "They are sent now, however old they are, except calls whose outcome is unknown.";

export function BulkDialog({ name, action, onRetry, onClose }: BulkDialogProps) {
  const trpc = useTRPC();
  const form = useForm({ reason: "" });
  const total = useQuery(trpc.effects.show.queryOptions()).data?.find((effect) => effect.name === name)?.failed ?? 0;
  const preview = useQuery({ ...trpc.effects.previewFailed.queryOptions({ name, action }), ...fixedPreview });
  const onError = () => void preview.refetch();
  const discard = useMutation(
    trpc.effects.discard.mutationOptions({ onSuccess: onClose, onError, onSettled: useRefresh() }),
  );
  const { deliveries = [], previewId = "" } = preview.data ?? {};
  const isRetry = action === "retry";
  const send = ({ reason }: { reason: string }) =>
    isRetry
      ? onRetry(previewId).then(onClose, (error) => preview.refetch().then(() => Promise.reject(error)))
      : discard.mutateAsync({ name, previewId, reason });
  return (
    <FormDialog
      title={`${isRetry ? "Retry" : "Discard"} the failed deliveries of ${name}`}
      description={isRetry ? retryConsequence : discardConsequence}
      action={isRetry ? "Retry all" : "Discard"}
      look={isRetry ? "primary" : "danger"}
      {...afterPreview(preview, deliveries.length === 0 && "No delivery can be included.")}
      form={form}
      onSend={send}
      onClose={onClose}
    >
      {preview.data === undefined ? (
        <Unavailable error={preview.error} what="the deliveries" />
      ) : (
        <>
          <Table label="Selected deliveries" stacks className="max-h-56 overflow-y-auto">
            <Head titles={["Delivery", "Emitted by", "Failed"]} />
            <tbody>
              {deliveries.map(({ id, emittedBy, at }) => (
                <Row key={id}>
                  <RowHeader className="font-mono text-xs">{id.slice(0, 12)}</RowHeader>
                  <Cell data-label="Emitted by">{inert(emittedBy)}</Cell>
                  <Cell data-label="Failed">
                    <Time iso={at} />
                  </Cell>
                </Row>
              ))}
            </tbody>
          </Table>
          <p className="text-ink-soft" aria-live="polite">
            {plural(deliveries.length, "delivery", "deliveries")}.
            {total > deliveries.length &&
              ` ${plural(total - deliveries.length, "other is", "others are")} not included.`}
          </p>
        </>
      )}
      {!isRetry && <ReasonField form={form} />}
    </FormDialog>
  );
}
