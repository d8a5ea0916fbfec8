"use client";
/** The requests that a dialog decides, what happens to them, and the choice to run those of revoked senders. */
import type { UseQueryResult } from "@tanstack/react-query";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { CheckField } from "@/ui/field";
import { afterPreview } from "@/ui/forms/form";
import { type FormState, useForm } from "@/ui/forms/use-form";
import { Badge } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Effects, type Preview, usePreview } from "./preview";
import { senderOf } from "./words";

export interface DialogPreview {
  preview: UseQueryResult<Preview>;
  /** For the dialog. Enter waits for the preview, and is not enough for a run that would do something twice. */
  sending: ReturnType<typeof afterPreview>;
  /** What binds the decision to this preview. */
  terms: { previewId: string | undefined; insist: boolean };
  form: FormState<{ insist: boolean; repeat: boolean }>;
  /** How many of the runs would repeat what their sender has got done since. */
  repeats: number;
}

export function useDialogPreview(question: Parameters<typeof usePreview>[0]): DialogPreview {
  const form = useForm({ insist: false, repeat: false });
  const { insist, repeat } = form.values;
  const preview = usePreview({ ...question, insist });
  const { data } = preview;
  const repeats = data?.resent.filter(({ state }) => state !== "quarantined").length ?? 0;
  const obstacle =
    (data?.requestIds.length === 0 && "No request is left to decide.") ||
    (repeats > 0 && !repeat && "Confirm the second run above.");
  const sending = afterPreview(preview, obstacle);
  return { preview, sending, terms: { previewId: data?.previewId, insist }, form, repeats };
}

export function PreviewedRequests({ shown: { preview, terms, form, repeats } }: { shown: DialogPreview }) {
  const { requests = [], revoked = [] } = preview.data ?? {};
  const revokedIds = new Set(revoked.map(({ requestId }) => requestId));
  return (
    <>
      {requests.length > 0 && (
        <Table label="Requests in this decision" stacks className="max-h-56 overflow-y-auto">
          <Head titles={["Request", "Client"]} />
          <tbody>
            {requests.map(({ requestId, title, ...sender }) => (
              <Row key={requestId}>
                <RowHeader className="[overflow-wrap:anywhere]">
                  {inert(title)}
                  <span className="block font-mono font-normal text-2xs text-ink-faint">{requestId.slice(0, 12)}</span>
                </RowHeader>
                <Cell data-label="Client" className="[overflow-wrap:anywhere]">
                  {senderOf(sender)}{" "}
                  {revokedIds.has(requestId) && <Badge tone="warn">{terms.insist ? "revoked" : "skipped"}</Badge>}
                </Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
      <Effects preview={preview} />
      {revoked.length > 0 && (
        <CheckField
          label={`Also run ${plural(revoked.length, "request")} whose sender's access was revoked`}
          {...form.field("insist")}
        />
      )}
      {repeats > 0 && (
        <CheckField
          label={`Run ${plural(repeats, "request")} although the sender has sent the same again`}
          {...form.field("repeat")}
        />
      )}
    </>
  );
}
