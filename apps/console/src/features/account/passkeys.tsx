"use client";
import { authCall, authClient } from "@/live/auth-client";
import type { OwnPasskey } from "@/server/session";
import { inert } from "@/text/inert";
import { TextField } from "@/ui/field";
import { DialogButton } from "@/ui/forms/dialog-host";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { ownPassword, PasswordPrompt } from "./password-prompt";
import { useDone } from "./use-done";

const post = (path: string, body: object) => authCall(authClient.$fetch(path, { method: "POST", body }));

export function Passkeys({ passkeys }: { passkeys: readonly OwnPasskey[] }) {
  const add = (
    <DialogButton size="sm" action="passkey" dialog={(close) => <AddDialog onClose={close} />}>
      Add a passkey…
    </DialogButton>
  );
  return (
    <Section id="passkeys" title="Passkeys" aside={add}>
      <p className="mb-2 max-w-2xl text-ink-soft">
        Log in with your phone, computer or security key instead of a password. Once you have a passkey, your password
        alone is no longer enough.
      </p>
      {passkeys.length > 0 && (
        <Table label="Your passkeys" stacks>
          <Head titles={["Name", "Site", "Added", "Last used", { unseen: "Action" }]} />
          <tbody>
            {passkeys.map((passkey) => (
              <Row key={passkey.id}>
                <RowHeader>{inert(passkey.name)}</RowHeader>
                <Cell data-label="Site">{passkey.address}</Cell>
                <Cell data-label="Added" className="text-ink-soft">
                  <Time iso={passkey.since} />
                </Cell>
                <Cell data-label="Last used" className="text-ink-soft">
                  {passkey.lastUsed === null ? "never" : <Time iso={passkey.lastUsed} />}
                </Cell>
                <Cell className="text-right">
                  <DialogButton
                    size="sm"
                    aria-label={`Remove ${inert(passkey.name)}`}
                    dialog={(close) => <RemoveDialog passkey={passkey} onClose={close} />}
                  >
                    Remove…
                  </DialogButton>
                </Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
    </Section>
  );
}

function AddDialog({ onClose }: { onClose: () => void }) {
  const done = useDone(onClose);
  const form = useForm({ name: "", password: "" });
  async function add({ name, password }: typeof form.values) {
    await post("/verify-password", { password });
    const { id } = await authCall(authClient.passkey.addPasskey());
    // Set the name afterwards: the device would show a name given at creation as the user's name.
    await post("/passkey/update-passkey", { id, name });
    done();
  }
  return (
    <FormDialog
      title="Add a passkey"
      description="The passkey works only at the current address of the console. Your browser asks where to store it."
      action="Add"
      form={form}
      onSend={add}
      onClose={onClose}
    >
      <TextField
        label="Name"
        hint="To help you recognise it later."
        maxLength={60}
        {...form.field("name", { required: true })}
      />
      <TextField {...ownPassword} {...form.field("password", { required: true })} />
    </FormDialog>
  );
}

function RemoveDialog({ passkey: { id, name }, onClose }: { passkey: OwnPasskey; onClose: () => void }) {
  const done = useDone(onClose);
  async function remove(password: string) {
    await post("/verify-password", { password });
    await post("/passkey/delete-passkey", { id });
    done();
  }
  return (
    <PasswordPrompt
      title={`Remove ${inert(name)}`}
      description="You can no longer log in with this passkey. Existing sessions stay active."
      action="Remove"
      look="danger"
      onSend={remove}
      onClose={onClose}
    />
  );
}
