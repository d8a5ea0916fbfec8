"use client";
/** Single sign-on: the current configuration, and the dialog that edits it and tests it before it takes effect. */
import { type Role, roles } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { type ChangeEvent, useState } from "react";
import type { Problem } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { SingleSignOn } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { CheckField, TextArea, TextField } from "@/ui/field";
import { ConfirmButton } from "@/ui/forms/confirm";
import { CopyButton } from "@/ui/hash";
import { Section } from "@/ui/page";
import { FormDialog } from "../shell/form-dialog";

export function SignOnSection() {
  const trpc = useTRPC();
  const { data } = useQuery(trpc.people.singleSignOn.queryOptions());
  const [isOpen, setOpen] = useState(false);
  if (data === undefined) return null;
  const { provider, problem } = data;
  const state = provider === null ? "Single sign-on is off." : `Users can log in with ${inert(provider.issuer)}.`;
  return (
    <Section id="single-sign-on" title="Single sign-on">
      <div className="flex flex-wrap items-center justify-between gap-3 rounded-md border border-line bg-surface px-3 py-2.5">
        <p>{problem === null ? state : `The settings are invalid: ${inert(problem)}`}</p>
        <Button onClick={() => setOpen(true)}>
          {provider === null ? "Set up single sign-on…" : "Change single sign-on…"}
        </Button>
      </div>
      {isOpen && <SignOnDialog signOn={data} onClose={() => setOpen(false)} />}
    </Section>
  );
}

/** The form's raw values. */
interface Typed {
  readonly issuer: string;
  readonly clientId: string;
  readonly secret: string;
  readonly claim: string;
  /** "value = role" in each line. */
  readonly roles: string;
  readonly scopes: string;
  readonly trustsAddresses: boolean;
}

const typedBefore = (provider: SingleSignOn["provider"]): Typed => ({
  issuer: provider?.issuer ?? "",
  clientId: provider?.clientId ?? "",
  secret: "",
  claim: provider?.claim ?? "",
  roles: Object.entries(provider?.roles ?? {})
    .map(([value, role]) => `${value} = ${role}`)
    .join("\n"),
  scopes: provider?.scopes?.join(" ") ?? "",
  trustsAddresses: provider?.trustsAddresses ?? false,
});

function settingsIn({ issuer, clientId, secret, claim, roles: lines, scopes, trustsAddresses }: Typed) {
  return {
    issuer: issuer.trim(),
    clientId: clientId.trim(),
    ...(secret !== "" && { secret }),
    ...((claim.trim() !== "" || lines.trim() !== "") && { claim: claim.trim(), roles: rolesIn(lines) }),
    ...(scopes.trim() !== "" && { scopes: scopes.trim().split(/\s+/) }),
    ...(trustsAddresses && { trustsAddresses }),
  };
}

function rolesIn(text: string): Record<string, Role> {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  return Object.fromEntries(
    lines.map((line) => {
      const end = line.lastIndexOf("=");
      const name = line.slice(end + 1).trim();
      return [line.slice(0, Math.max(end, 0)).trim(), roles.find((role) => role === name) ?? (name as Role)];
    }),
  );
}

function SignOnDialog({ signOn: { callback, provider }, onClose }: { signOn: SingleSignOn; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [typed, setTyped] = useState(() => typedBefore(provider));
  const onSuccess = (saved: SingleSignOn) => {
    queryClient.setQueryData(trpc.people.singleSignOn.queryKey(), saved);
    onClose();
  };
  const test = useMutation(trpc.people.testSingleSignOn.mutationOptions());
  const save = useMutation(trpc.people.setSingleSignOn.mutationOptions({ onSuccess }));
  /** A test result applies only to the values that were tested. */
  const forget = () => {
    test.reset();
    save.reset();
  };
  const change = (changed: Partial<Typed>) => {
    setTyped({ ...typed, ...changed });
    forget();
  };
  const send = (work: () => void) => () => {
    forget();
    work();
  };
  return (
    <FormDialog
      title="Single sign-on"
      description="An OpenID Connect provider authenticates users, including any second factor. Password log-in stays available."
      action="Save"
      sending={test.error === null ? save : test}
      onSend={send(() => save.mutate(settingsIn(typed)))}
      onClose={onClose}
      further={
        <>
          {provider !== null && (
            <ConfirmButton
              look="ghost"
              question="Remove single sign-on?"
              consequence="The provider’s settings are deleted, and nobody can log in through it."
              action="Remove single sign-on"
              onConfirm={send(() => save.mutate(null))}
            >
              Remove
            </ConfirmButton>
          )}
          <Button disabled={test.isPending} onClick={send(() => test.mutate(settingsIn(typed)))}>
            {test.isPending ? "Testing…" : "Test"}
          </Button>
        </>
      }
    >
      {(faults) => (
        <>
          <div className="flex items-start gap-1 text-ink-soft text-xs">
            <p className="min-w-0 flex-1 break-words">
              Redirect URI to register with the provider: <code>{callback}</code>
            </p>
            <CopyButton text={callback} label="Copy redirect URI" />
          </div>
          <SignOnFields typed={typed} change={change} faults={faults} hasSecret={provider !== null} />
          {test.data !== undefined && <Banner tone="good" title={inert(test.data.sentence)} />}
        </>
      )}
    </FormDialog>
  );
}

interface SignOnFieldsProps {
  readonly typed: Typed;
  readonly change: (changed: Partial<Typed>) => void;
  readonly faults: Problem["fields"];
  readonly hasSecret: boolean;
}

function SignOnFields({ typed, change, faults, hasSecret }: SignOnFieldsProps) {
  const field = (name: Exclude<keyof Typed, "trustsAddresses">) => ({
    value: typed[name],
    spellCheck: false,
    onChange: ({ target }: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) => change({ [name]: target.value }),
    // An unknown role is reported under its claim value: `roles.staff`.
    error: Object.entries(faults).find(([fault]) => fault.split(".")[0] === name)?.[1],
  });
  return (
    <>
      <TextField label="Issuer" type="url" placeholder="https://login.example.org" required {...field("issuer")} />
      <TextField label="Client ID" required {...field("clientId")} />
      <TextField
        label="Client secret"
        type="password"
        autoComplete="off"
        hint={hasSecret ? "Leave empty to keep the current secret for the same issuer." : undefined}
        {...field("secret")}
      />
      <TextField
        label="Claim"
        placeholder="groups"
        hint="Leave empty to admit invited users only."
        {...field("claim")}
      />
      <TextArea
        label="Role mapping"
        placeholder={"operations = operator\nsecurity = reviewer"}
        hint="For users without an invitation: one “value = role” per line."
        {...field("roles")}
      />
      <TextField
        label="Further scopes"
        hint="Requested besides openid, email and profile. Separate them with spaces."
        {...field("scopes")}
      />
      <CheckField
        label="Treat e-mail addresses as verified"
        hint="For providers that send no email_verified claim. Use it only if users cannot choose their address there, or they could log in as someone else."
        checked={typed.trustsAddresses}
        onChange={({ target }) => change({ trustsAddresses: target.checked })}
      />
    </>
  );
}
