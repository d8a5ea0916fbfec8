"use client";
/** The operator's settings for providers: where a call goes, and the secret that verifies incoming webhooks. */
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { EffectStatus } from "@/live/types";
import { Banner } from "@/ui/banner";
import { TextField } from "@/ui/field";
import { DurationField, durationWord, msOf, secondsOf } from "@/ui/forms/duration-field";
import { CommandLine } from "@/ui/hash";
import { FormDialog } from "../shell/form-dialog";
import { useRefresh } from "./use-refresh";

interface Props {
  effect: EffectStatus;
  onClose: () => void;
}

export function CallDialog({ effect: { name, destination }, onClose }: Props) {
  const before = destination?.kind === "call" ? destination : undefined;
  const [address, setAddress] = useState("");
  const [secret, setSecret] = useState("");
  const [header, setHeader] = useState(before?.credentialHeader ?? "Authorization");
  const [limit, setLimit] = useState(`${before?.timeoutSeconds ?? 30}s`);
  const save = useMutation(useTRPC().effects.setCall.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }));
  const flags = `${secret && ` --credential-file FILE --credential-header ${shellWord(header)}`} --timeout ${durationWord(limit)}`;
  return (
    <FormDialog
      title={`Destination of ${name}`}
      description={
        before
          ? `It is sent to ${before.origin}. Saving replaces the URL and the credential, so enter both.`
          : "Every call is a POST request to this URL, or to the contract’s path below it."
      }
      action="Save"
      sending={save}
      onSend={() =>
        save.mutate({
          name,
          address,
          secret: secret || null,
          credentialHeader: header,
          timeoutSeconds: secondsOf(limit),
        })
      }
      onClose={onClose}
      after={<CommandLine command={`npx redoubt effect call ${name} ${shellWord(address || "URL")}${flags}`} />}
    >
      {(problems) => (
        <>
          <TextField
            label="URL"
            value={address}
            onChange={(event) => setAddress(event.target.value)}
            error={problems.address ?? problems.name}
            autoComplete="off"
            spellCheck={false}
            required
          />
          <TextField
            label="Credential"
            hint="The header’s whole value, such as Bearer and the key. It is never shown again."
            type="password"
            value={secret}
            onChange={(event) => setSecret(event.target.value)}
            error={problems.secret}
            autoComplete="new-password"
          />
          <TextField
            label="Header name"
            value={header}
            onChange={(event) => setHeader(event.target.value)}
            error={problems.credentialHeader}
            spellCheck={false}
            required
          />
          <DurationField
            label="Timeout"
            hint="Such as 30s or 1m."
            value={limit}
            onChange={setLimit}
            error={problems.timeoutSeconds}
          />
        </>
      )}
    </FormDialog>
  );
}

export function IncomingDialog({ effect: { name, destination }, onClose }: Props) {
  const isSet = destination?.kind === "incoming";
  const [secret, setSecret] = useState("");
  const [kept, setKept] = useState("24h");
  const onSuccess = ({ isActive }: { isActive: boolean }) => (isActive ? onClose() : undefined);
  const save = useMutation(useTRPC().effects.setSecret.mutationOptions({ onSuccess, onSettled: useRefresh() }));
  const overlap = isSet ? ` --overlap ${msOf(kept) === 0 ? "none" : durationWord(kept)}` : "";
  return (
    <FormDialog
      title={`Signing secret of ${name}`}
      description="The provider signs its webhooks with this secret. It is never shown again."
      action="Save"
      sending={save}
      onSend={() => save.mutate({ name, secret, overlapSeconds: secondsOf(kept) })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt effect secret ${name} --secret-file FILE${overlap}`} />}
    >
      {(problems) => (
        <>
          {save.data?.isActive === false && (
            <Banner tone="warn" title="The secret is saved, but not every traffic regulator has confirmed it yet" />
          )}
          <TextField
            label="Secret"
            type="password"
            value={secret}
            onChange={(event) => setSecret(event.target.value)}
            error={problems.secret ?? problems.name}
            autoComplete="new-password"
            required
          />
          {isSet && (
            <DurationField
              label="Overlap"
              hint="The previous secret stays valid for this long, such as 6h. Enter 0 if it has leaked."
              value={kept}
              onChange={setKept}
              error={problems.overlapSeconds}
            />
          )}
        </>
      )}
    </FormDialog>
  );
}
