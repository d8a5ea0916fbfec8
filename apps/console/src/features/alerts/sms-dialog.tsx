"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { SmsGateway } from "@/live/types";
import { SelectField, TextArea, TextField } from "@/ui/field";
import { SenderDialog } from "./sender-dialog";

const methods = ["POST", "PUT", "GET"] as const satisfies readonly SmsGateway["method"][];

export function SmsDialog({ gateway, onClose }: { gateway: SmsGateway | null; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [url, setUrl] = useState(gateway?.url ?? "");
  const [method, setMethod] = useState<SmsGateway["method"]>(gateway?.method ?? "POST");
  const [header, setHeader] = useState("");
  const [body, setBody] = useState(gateway?.body ?? "");
  const [successText, setSuccessText] = useState(gateway?.successText ?? "");
  const given = { url: url.trim(), method, body, successText: successText.trim() || undefined };
  const save = useMutation(
    trpc.senders.setSms.mutationOptions({
      onSuccess(senders) {
        queryClient.setQueryData(trpc.senders.show.queryKey(), senders);
        onClose();
      },
    }),
  );
  return (
    <SenderDialog
      title="SMS gateway"
      description="The HTTP API that sends text messages. Take the request format from your provider’s documentation."
      save="Save"
      onClose={onClose}
      onSave={() => save.mutate({ ...given, ...(header.trim() !== "" && { header }) })}
      onRemove={gateway === null ? undefined : () => save.mutate(null)}
      saving={save}
      objection={null}
    >
      {(fields) => (
        <>
          <div className="grid items-start gap-4 sm:grid-cols-[90px_minmax(0,1fr)]">
            <SelectField
              label="Method"
              value={method}
              onChange={(event) => setMethod(methods.find((each) => each === event.target.value) ?? "POST")}
              options={methods.map((each) => ({ value: each, label: each }))}
            />
            <TextField
              label="URL"
              type="url"
              placeholder="https://sms.example.org/messages"
              value={url}
              onChange={(event) => setUrl(event.target.value)}
              error={fields.url}
              spellCheck={false}
              required
            />
          </div>
          <TextField
            label="Header"
            placeholder="Authorization: Bearer TOKEN"
            hint={gateway?.header ? `Leave empty to keep ${gateway.header}.` : "For authentication."}
            value={header}
            onChange={(event) => setHeader(event.target.value)}
            error={fields.header}
            autoComplete="off"
            spellCheck={false}
          />
          <TextArea
            label="Request body"
            placeholder={'{ "to": "{to}", "message": "{text}" }'}
            hint="JSON or form fields, with {to} for the number and {text} for the message. {id} is an idempotency key."
            value={body}
            onChange={(event) => setBody(event.target.value)}
            error={fields.body}
            spellCheck={false}
            required
          />
          <SuccessField value={successText} error={fields.successText} onChange={setSuccessText} />
        </>
      )}
    </SenderDialog>
  );
}

interface SuccessFieldProps {
  readonly value: string;
  readonly error: string | undefined;
  readonly onChange: (value: string) => void;
}

function SuccessField({ onChange, ...field }: SuccessFieldProps) {
  return (
    <TextField
      {...field}
      label="Success text"
      hint="Text that every successful response contains. Leave empty to detect common error responses."
      onChange={(event) => onChange(event.target.value)}
      spellCheck={false}
    />
  );
}
