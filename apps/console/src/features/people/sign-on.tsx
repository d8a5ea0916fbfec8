"use client";
/** Single sign-on: the current configuration, and the dialog that edits it and tests it before it takes effect. */
import { type Role, roles } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { SingleSignOn } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ErrorText } from "@/ui/error-text";
import { CheckField, TextArea, TextField } from "@/ui/field";
import { ConfirmButton } from "@/ui/forms/confirm";
import { DialogButton } from "@/ui/forms/dialog-host";
import { SideButton } from "@/ui/forms/form";
import { FormDialog } from "@/ui/forms/form-dialog";
import { type FormState, useForm } from "@/ui/forms/use-form";
import { CopyButton } from "@/ui/hash";
import { Section } from "@/ui/page";

export function SignOnSection() {
  const trpc = useTRPC();
  const { data } = useQuery(trpc.people.singleSignOn.queryOptions());

  if (data === undefined) return null;
  const { provider, problem } = data;
  const state = provider === null ? "Single sign-on is off." : `Users can log in with ${inert(provider.issuer)}.`;
  return (
    <Section id="single-sign-on" title="Single sign-on">
      <div className="flex flex-wrap items-center justify-between gap-3 rounded-md border border-line bg-surface px-3 py-2.5">
        <p>{problem === null ? state : `The settings are invalid: ${inert(problem)}`}</p>
        <DialogButton dialog={(close) => <SignOnDialog signOn={data} onClose={close} />}>
          {provider === null ? "Set up single sign-on…" : "Change single sign-on…"}
        </DialogButton>
      </div>
    </Section>
  );
}

const typedBefore = (provider: SingleSignOn["provider"]) => ({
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

type Typed = ReturnType<typeof typedBefore>;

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
  const form = useForm(typedBefore(provider));
  const onSuccess = (saved: SingleSignOn) => {
    queryClient.setQueryData(trpc.people.singleSignOn.queryKey(), saved);
    onClose();
  };
  const test = useMutation(trpc.people.testSingleSignOn.mutationOptions());
  const save = useMutation(trpc.people.setSingleSignOn.mutationOptions({ onSuccess }));
  const remove = useMutation(trpc.people.setSingleSignOn.mutationOptions({ onSuccess }));
  const isTested = JSON.stringify(test.variables) === JSON.stringify(settingsIn(form.values));
  return (
    <FormDialog
      title="Single sign-on"
      description="An OpenID Connect provider authenticates users, including any second factor. Password log-in stays available."
      action="Save"
      form={form}
      onSend={(typed) => save.mutateAsync(settingsIn(typed))}
      onClose={onClose}
      further={
        <>
          {provider !== null && (
            <ConfirmButton
              look="ghost"
              question="Remove single sign-on?"
              consequence="The provider’s settings are deleted, and nobody can log in through it."
              action="Remove single sign-on"
              onConfirm={() => remove.mutate(null)}
            >
              Remove
            </ConfirmButton>
          )}
          <SideButton onSend={() => test.mutateAsync(settingsIn(form.values))}>
            {test.isPending ? "Testing…" : "Test"}
          </SideButton>
        </>
      }
    >
      <div className="flex items-start gap-1 text-ink-soft text-xs">
        <p className="min-w-0 flex-1 break-words">
          Redirect URI to register with the provider: <code>{callback}</code>
        </p>
        <CopyButton text={callback} label="Copy redirect URI" />
      </div>
      <SignOnFields form={form} hasSecret={provider !== null} />
      <ErrorText error={remove.error} />
      {test.data !== undefined && isTested && <Banner tone="good" title={inert(test.data.sentence)} />}
    </FormDialog>
  );
}

function SignOnFields({ form, hasSecret }: { form: FormState<Typed>; hasSecret: boolean }) {
  const field = (name: keyof Typed, required = false) => ({ spellCheck: false, ...form.field(name, { required }) });
  return (
    <>
      <TextField label="Issuer" type="url" placeholder="https://login.example.org" {...field("issuer", true)} />
      <TextField label="Client ID" {...field("clientId", true)} />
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
        {...form.field("trustsAddresses")}
      />
    </>
  );
}
