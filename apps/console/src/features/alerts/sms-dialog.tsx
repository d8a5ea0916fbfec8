"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { SmsGateway } from "@/live/types";
import { SelectField, TextArea, TextField } from "@/ui/field";
import { useForm } from "@/ui/forms/use-form";
import { SenderDialog } from "./sender-dialog";

const methods = ["POST", "PUT", "GET"] as const satisfies readonly SmsGateway["method"][];

export function SmsDialog({ gateway, onClose }: { gateway: SmsGateway | null; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const { url = "", method = "POST", body = "", successText = "" } = gateway ?? {};
  const form = useForm({ url, method, header: "", body, successText });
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
      action="Save"
      onClose={onClose}
      form={form}
      onSend={(values) =>
        save.mutateAsync({
          ...values,
          url: values.url.trim(),
          header: values.header.trim() || undefined,
          successText: values.successText.trim() || undefined,
        })
      }
      onRemove={gateway === null ? undefined : () => save.mutateAsync(null)}
    >
      <div className="grid items-start gap-4 sm:grid-cols-[90px_minmax(0,1fr)]">
        <SelectField
          label="Method"
          {...form.field("method")}
          options={methods.map((each) => ({ value: each, label: each }))}
        />
        <TextField
          label="URL"
          type="url"
          placeholder="https://sms.example.org/messages"
          spellCheck={false}
          {...form.field("url", { required: true })}
        />
      </div>
      <TextField
        label="Header"
        placeholder="Authorization: Bearer TOKEN"
        hint={gateway?.header ? `Leave empty to keep ${gateway.header}.` : "For authentication."}
        autoComplete="off"
        spellCheck={false}
        {...form.field("header")}
      />
      <TextArea
        label="Request body"
        placeholder={'{ "to": "{to}", "message": "{text}" }'}
        hint="JSON or form fields, with {to} for the number and {text} for the message. {id} is an idempotency key."
        spellCheck={false}
        {...form.field("body", { required: true })}
      />
      <TextField
        label="Success text"
        hint="Text that every successful response contains. Leave empty to detect common error responses."
        spellCheck={false}
        {...form.field("successText")}
      />
    </SenderDialog>
  );
}
