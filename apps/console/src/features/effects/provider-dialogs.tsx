"use client";
/** The operator's settings for providers: where a call goes, and the secret that verifies incoming webhooks. */
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { EffectStatus } from "@/live/types";
import { Banner } from "@/ui/banner";
import { TextField } from "@/ui/field";
import { DurationField, durationWord, msOf, secondsOf } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { useRefresh } from "./use-refresh";

interface Props {
  effect: EffectStatus;
  onClose: () => void;
}

export function CallDialog({ effect: { name, destination }, onClose }: Props) {
  const before = destination?.kind === "call" ? destination : undefined;
  const form = useForm({
    address: "",
    secret: "",
    credentialHeader: before?.credentialHeader ?? "Authorization",
    timeoutSeconds: `${before?.timeoutSeconds ?? 30}s`,
  });
  const { address, secret, credentialHeader, timeoutSeconds: limit } = form.values;
  const save = useMutation(useTRPC().effects.setCall.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }));
  const flags = `${secret && ` --credential-file FILE --credential-header ${shellWord(credentialHeader)}`} --timeout ${durationWord(limit)}`;
  return (
    <FormDialog
      title={`Destination of ${name}`}
      description={
        before
          ? `It is sent to ${before.origin}. Saving replaces the URL and the credential, so enter both.`
          : "Every call is a POST request to this URL, or to the contract’s path below it."
      }
      action="Save"
      form={form}
      onSend={() =>
        save.mutateAsync({ name, address, secret: secret || null, credentialHeader, timeoutSeconds: secondsOf(limit) })
      }
      onClose={onClose}
      after={<CommandLine command={`npx redoubt effect call ${name} ${shellWord(address || "URL")}${flags}`} />}
    >
      <TextField label="URL" autoComplete="off" spellCheck={false} {...form.field("address", { required: true })} />
      <TextField
        label="Credential"
        hint="The header’s whole value, such as Bearer and the key. It is never shown again."
        type="password"
        {...form.field("secret")}
        autoComplete="new-password"
      />
      <TextField label="Header name" spellCheck={false} {...form.field("credentialHeader", { required: true })} />
      <DurationField label="Timeout" hint="Such as 30s or 1m." form={form} name="timeoutSeconds" />
    </FormDialog>
  );
}

export function IncomingDialog({ effect: { name, destination }, onClose }: Props) {
  const isSet = destination?.kind === "incoming";
  const form = useForm({ secret: "", overlapSeconds: "24h" });
  const { secret, overlapSeconds: kept } = form.values;
  const onSuccess = ({ isActive }: { isActive: boolean }) => (isActive ? onClose() : undefined);
  const save = useMutation(useTRPC().effects.setSecret.mutationOptions({ onSuccess, onSettled: useRefresh() }));
  const overlap = isSet ? ` --overlap ${msOf(kept) === 0 ? "none" : durationWord(kept)}` : "";
  return (
    <FormDialog
      title={`Signing secret of ${name}`}
      description="The provider signs its webhooks with this secret. It is never shown again."
      action="Save"
      form={form}
      onSend={() => save.mutateAsync({ name, secret, overlapSeconds: secondsOf(kept) })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt effect secret ${name} --secret-file FILE${overlap}`} />}
    >
      {save.data?.isActive === false && (
        <Banner tone="warn" title="The secret is saved, but not every traffic regulator has confirmed it yet" />
      )}
      <TextField
        label="Secret"
        type="password"
        autoComplete="new-password"
        {...form.field("secret", { required: true })}
      />
      {isSet && (
        <DurationField
          label="Overlap"
          hint="The previous secret stays valid for this long, such as 6h. Enter 0 if it has leaked."
          form={form}
          name="overlapSeconds"
        />
      )}
    </FormDialog>
  );
}
