"use client";
import { shellWord } from "@redoubt/shared";
import { useMutation, useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { EffectStatus } from "@/live/types";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { ErrorText } from "@/ui/error-text";
import { TextField } from "@/ui/field";
import { ConfirmButton } from "@/ui/forms/confirm";
import { wordsOf } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine, CopyButton } from "@/ui/hash";
import { useRefresh } from "./use-refresh";

interface Props {
  effect: EffectStatus;
  onClose: () => void;
}

export function WebhookDialog({ effect: { name, destination }, onClose }: Props) {
  const trpc = useTRPC();
  const onSettled = useRefresh();
  const form = useForm({ address: "" });
  const { address } = form.values;
  const [secret, setSecret] = useState<string>();
  const onSuccess = (result: { secret: string | null }) =>
    result.secret === null ? onClose() : setSecret(result.secret);
  const save = useMutation(trpc.effects.setWebhook.mutationOptions({ onSuccess, onSettled }));
  const rotate = useMutation(trpc.effects.rotateSecret.mutationOptions({ onSuccess, onSettled }));
  if (secret !== undefined) return <SecretDialog name={name} secret={secret} onClose={onClose} />;
  const isSet = destination?.kind === "webhook";
  return (
    <FormDialog
      title={`Webhook of ${name}`}
      description={
        isSet
          ? `It is posted to ${destination.origin}. A new URL keeps the signing secret. After a rotation the previous secret also signs for 24 hours.`
          : "Every delivery is a signed POST request to this URL."
      }
      action="Save"
      form={form}
      onSend={() => save.mutateAsync({ name, address })}
      onClose={onClose}
      further={
        isSet && (
          <ConfirmButton
            disabled={rotate.isPending}
            question={`Rotate the signing secret of ${name}?`}
            consequence="The receiver needs the new secret within 24 hours."
            action="Rotate secret"
            onConfirm={() => rotate.mutate({ name })}
          >
            Rotate secret
          </ConfirmButton>
        )
      }
      after={<CommandLine command={`npx redoubt effect webhook ${name} ${shellWord(address || "URL")}`} />}
    >
      <TextField
        label="URL"
        hint="Its path and query are never shown again, so they may contain a token."
        autoComplete="off"
        spellCheck={false}
        {...form.field("address", { required: true })}
      />
      <ErrorText error={rotate.error} />
    </FormDialog>
  );
}

function SecretDialog({ name, secret, onClose }: { name: string; secret: string; onClose: () => void }) {
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={`Signing secret of ${name}`}
      description="It is shown only once. The receiver verifies deliveries with it, using any Standard Webhooks library."
    >
      <div className="flex flex-col gap-4">
        <div className="flex items-center gap-2 rounded-md border border-line bg-sunken px-2.5 py-1.5">
          <code className="min-w-0 flex-1 break-all font-mono text-xs">{secret}</code>
          <CopyButton text={secret} label="Copy secret" />
        </div>
        <Button look="primary" className="self-end" onClick={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}

export function MailDialog({ effect: { name, destination }, onClose }: Props) {
  const trpc = useTRPC();
  const before = destination?.kind === "mail" ? destination : undefined;
  const form = useForm({ domains: before?.domains.join(", ") ?? "", from: before?.from ?? "" });
  const { mail: mailServer, usesMailbox } = useQuery(trpc.senders.show.queryOptions()).data ?? {};
  const save = useMutation(trpc.effects.setMail.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }));
  const [domains, from] = [wordsOf(form.values.domains), form.values.from];
  const flags = `--domains ${shellWord(domains.join(",") || "LIST")}${from && ` --from ${shellWord(from)}`}`;
  return (
    <FormDialog
      title={`Mail of ${name}`}
      description="It is sent through the mail server that alerts use. Mail to a domain that is not listed fails."
      action="Save"
      form={form}
      onSend={() => save.mutateAsync({ name, from: from.trim() || null, domains })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt effect mail ${name} ${flags}`} />}
    >
      {mailServer === null && (
        <Banner tone="warn" title="No mail server is set up">
          {usesMailbox && "Mail goes to the mailbox on the page Alerts. "}Set one under{" "}
          <Link href="/alerts/channels" className="underline">
            Alerts, Channels
          </Link>
          .
        </Banner>
      )}
      <TextField
        label="Recipient domains"
        hint="Separated by commas, or * for all."
        spellCheck={false}
        {...form.field("domains", { required: true })}
      />
      <TextField
        label="Sender"
        hint={`Leave it empty for the mail server’s sender${mailServer ? `, ${mailServer.from}` : ""}.`}
        {...form.field("from")}
        spellCheck={false}
      />
    </FormDialog>
  );
}
