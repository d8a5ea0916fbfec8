"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { MailServer } from "@/live/types";
import { SelectField, TextArea, TextField } from "@/ui/field";
import { type FormState, useForm } from "@/ui/forms/use-form";
import { SenderDialog } from "./sender-dialog";

/** Each with its usual port. */
const securities = [
  { value: "starttls", label: "STARTTLS", port: "587" },
  { value: "tls", label: "Implicit TLS", port: "465" },
  { value: "offered", label: "Opportunistic TLS", port: "25" },
  { value: "none", label: "None", port: "25" },
] as const satisfies readonly { value: MailServer["security"]; label: string; port: string }[];

const methods = [
  { value: "basic", label: "Basic or none", host: "" },
  { value: "microsoft", label: "OAuth 2: Microsoft 365", host: "smtp.office365.com" },
  { value: "google", label: "OAuth 2: Google Workspace", host: "smtp.gmail.com" },
] as const;

/** As it is typed in. */
interface Draft {
  readonly host: string;
  readonly port: string;
  readonly security: MailServer["security"];
  readonly from: string;
  readonly user: string;
  readonly password: string;
  readonly method: (typeof methods)[number]["value"];
  readonly tenant: string;
  readonly clientId: string;
  readonly secret: string;
  readonly tokenUrl: string;
  readonly authorityPem: string;
  readonly certificateName: string;
}

const draftOf = (server: MailServer | null): Draft => ({
  host: server?.host ?? "",
  port: String(server?.port ?? securities[0].port),
  security: server?.security ?? "starttls",
  from: server?.from ?? "",
  user: server?.user ?? "",
  password: "",
  method: server?.oauth?.provider ?? "basic",
  tenant: server?.oauth?.provider === "microsoft" ? server.oauth.tenant : "",
  clientId: server?.oauth?.provider === "microsoft" ? server.oauth.clientId : "",
  secret: "",
  tokenUrl: server?.oauth?.tokenUrl ?? "",
  authorityPem: server?.authorityPem ?? "",
  certificateName: server?.certificateName ?? "",
});

function oauthOf({ method: provider, tenant, clientId, secret, tokenUrl }: Draft) {
  if (provider === "basic") return undefined;
  const common = { ...(secret !== "" && { secret }), ...(tokenUrl.trim() !== "" && { tokenUrl }) };
  return provider === "google" ? { provider, ...common } : { provider, tenant, clientId, ...common };
}

const toServer = ({ host, port, security, from, user, password, authorityPem, certificateName }: Draft) => ({
  host,
  port: Number(port),
  security,
  from: from.trim(),
  user: user.trim() || null,
  authorityPem: authorityPem.trim() || null,
  ...(certificateName.trim() !== "" && { certificateName }),
  ...(password !== "" && { password }),
});

export function MailServerDialog({ server, onClose }: { server: MailServer | null; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const form = useForm(draftOf(server));
  const save = useMutation(
    trpc.senders.setMail.mutationOptions({
      onSuccess(senders) {
        queryClient.setQueryData(trpc.senders.show.queryKey(), senders);
        if (!senders.mail?.problem) onClose();
      },
    }),
  );
  return (
    <SenderDialog
      title="Mail server"
      description="The SMTP server that sends e-mail alerts."
      onClose={onClose}
      form={form}
      onSend={(draft) => save.mutateAsync({ ...toServer(draft), oauth: oauthOf(draft) })}
      onRemove={server === null ? undefined : () => save.mutateAsync(null)}
      objection={save.data?.mail?.problem}
    >
      <MethodField form={form} />
      <ServerFields form={form} />
      {form.values.method === "basic" ? (
        <LogInFields form={form} hadPassword={Boolean(server?.user) && !server?.oauth} />
      ) : (
        <OAuthFields form={form} hadSecret={server?.oauth?.provider === form.values.method} />
      )}
      <CertificateFields form={form} />
    </SenderDialog>
  );
}

interface FieldsProps {
  readonly form: FormState<Draft>;
}

const verbatim = { autoComplete: "off", spellCheck: false };

function MethodField({ form }: FieldsProps) {
  function choose(value: string) {
    const { value: method, host } = methods.find((each) => each.value === value) ?? methods[0];
    // Keep a custom server.
    const isUsual = host !== "" && methods.some((each) => each.host === form.values.host);
    const usual = isUsual && ({ host, security: "starttls", port: "587" } as const);
    form.reset({ ...form.getValues(), method, secret: "", tokenUrl: "", ...usual });
  }
  return (
    <SelectField
      label="Authentication"
      {...form.field("method")}
      onChange={({ target }) => choose(target.value)}
      options={methods}
    />
  );
}

function OAuthFields({ form, hadSecret }: FieldsProps & { readonly hadSecret: boolean }) {
  const isMicrosoft = form.values.method === "microsoft";
  const secretHint = isMicrosoft
    ? "Its value, not its ID. It expires after two years at most."
    : "Paste the whole file. A service account's key lasts. A refresh token ends when the password changes, and after 7 days if the OAuth app is in testing.";
  return (
    <div className="grid items-start gap-4 sm:grid-cols-2">
      <TextField label="Mailbox" placeholder="redoubt@example.org" {...verbatim} {...form.field("user")} />
      {isMicrosoft && <TextField label="Directory (tenant) ID" {...verbatim} {...form.field("tenant")} />}
      {isMicrosoft && <TextField label="Application (client) ID" {...verbatim} {...form.field("clientId")} />}
      <TextField
        label={isMicrosoft ? "Client secret" : "Credentials (JSON)"}
        type="password"
        autoComplete="new-password"
        hint={hadSecret ? `Leave empty to keep the current one. ${secretHint}` : secretHint}
        {...form.field("secret")}
      />
      <TextField
        label="Token endpoint"
        hint="Leave empty for the provider's own."
        className="sm:col-span-2"
        {...verbatim}
        {...form.field("tokenUrl")}
      />
    </div>
  );
}

function ServerFields({ form }: FieldsProps) {
  function chooseSecurity(value: string) {
    const chosen = securities.find((each) => each.value === value) ?? securities[0];
    // Keep a custom port.
    if (securities.some(({ port }) => port === form.values.port)) form.setValue("port", chosen.port);
    form.setValue("security", chosen.value, { shouldValidate: true });
  }
  return (
    <>
      <div className="grid items-start gap-4 sm:grid-cols-[minmax(0,1fr)_180px_72px]">
        <TextField
          label="Server"
          placeholder="mail.example.org"
          {...verbatim}
          {...form.field("host", { required: true })}
        />
        <SelectField
          label="Security"
          {...form.field("security")}
          onChange={({ target }) => chooseSecurity(target.value)}
          options={securities}
        />
        <TextField label="Port" inputMode="numeric" {...form.field("port", { required: true })} />
      </div>
      <TextField
        label="From address"
        placeholder="Redoubt <redoubt@example.org>"
        {...form.field("from", { required: true })}
      />
    </>
  );
}

function LogInFields({ form, hadPassword }: FieldsProps & { readonly hadPassword: boolean }) {
  return (
    <div className="grid items-start gap-4 sm:grid-cols-2">
      <TextField label="User name" hint="Leave empty for no authentication." {...verbatim} {...form.field("user")} />
      <TextField
        label="Password"
        type="password"
        hint={hadPassword ? "Leave empty to keep the current one." : undefined}
        autoComplete="new-password"
        {...form.field("password")}
      />
    </div>
  );
}

function CertificateFields({ form }: FieldsProps) {
  const [authority, name] = [form.field("authorityPem"), form.field("certificateName")];
  // It stays open while its error is being corrected.
  const open = (element: HTMLDetailsElement | null): void => {
    if (element && (authority.error ?? name.error)) element.open = true;
  };
  return (
    <details ref={open}>
      <summary className="cursor-pointer text-ink-soft text-xs">Certificate options</summary>
      <TextArea className="mt-2" label="CA certificate (PEM)" spellCheck={false} {...authority} />
      <TextField
        className="mt-2"
        label="Name in the certificate"
        hint="Only if it differs from the host name above."
        spellCheck={false}
        {...name}
      />
    </details>
  );
}
