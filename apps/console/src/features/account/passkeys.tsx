"use client";
import { useRouter } from "next/navigation";
import { type FormEvent, useState } from "react";
import { authClient, authProblem, authSentence } from "@/live/auth-client";
import type { OwnPasskey } from "@/server/session";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { TextField } from "@/ui/field";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { PasswordPrompt } from "./password-prompt";

const confirm = (password: string) =>
  authProblem(authClient.$fetch("/verify-password", { method: "POST", body: { password } }));

export function Passkeys({ passkeys }: { passkeys: readonly OwnPasskey[] }) {
  const [isAdding, setAdding] = useState(false);
  const [removed, setRemoved] = useState<OwnPasskey | null>(null);
  const add = (
    <Button size="sm" onClick={() => setAdding(true)}>
      Add a passkey…
    </Button>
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
                  <Button size="sm" aria-label={`Remove ${inert(passkey.name)}`} onClick={() => setRemoved(passkey)}>
                    Remove…
                  </Button>
                </Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
      {isAdding && <AddDialog onClose={() => setAdding(false)} />}
      {removed !== null && <RemoveDialog passkey={removed} onClose={() => setRemoved(null)} />}
    </Section>
  );
}

function AddDialog({ onClose }: { onClose: () => void }) {
  const router = useRouter();
  const [problem, setProblem] = useState<string | null>(null);
  const [busy, setBusy] = useState(false);

  async function add(fields: FormData): Promise<string | null> {
    const refused = await confirm(String(fields.get("password")));
    if (refused !== null) return refused;
    const { data, error } = await authClient.passkey.addPasskey();
    if (error) return authSentence(error);
    // Set the name afterwards: the device would show a name given at creation as the user's name.
    const named = { id: data.id, name: String(fields.get("name")) };
    return authProblem(authClient.$fetch("/passkey/update-passkey", { method: "POST", body: named }));
  }

  async function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    setBusy(true);
    const found = await add(new FormData(event.currentTarget)).catch(() => authSentence({ status: 0 }));
    setBusy(false);
    setProblem(found);
    if (found !== null) return;
    onClose();
    router.refresh();
  }

  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title="Add a passkey"
      description="The passkey works only at the current address of the console. Your browser asks where to store it."
    >
      <form onSubmit={(event) => void submit(event)} className="flex flex-col gap-4">
        {problem !== null && <Banner tone="bad" title={problem} urgent />}
        <TextField label="Name" name="name" hint="To help you recognise it later." maxLength={60} required />
        <TextField label="Your password" name="password" type="password" autoComplete="current-password" required />
        <div className="flex flex-wrap items-center justify-between gap-3">
          <Button onClick={onClose}>Cancel</Button>
          <Button look="primary" type="submit" disabled={busy}>
            Add
          </Button>
        </div>
      </form>
    </Dialog>
  );
}

function RemoveDialog({ passkey: { id, name }, onClose }: { passkey: OwnPasskey; onClose: () => void }) {
  const router = useRouter();
  async function remove(password: string): Promise<string | null> {
    const body = { id };
    const problem =
      (await confirm(password)) ??
      (await authProblem(authClient.$fetch("/passkey/delete-passkey", { method: "POST", body })));
    if (problem !== null) return problem;
    onClose();
    router.refresh();
    return null;
  }
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={`Remove ${inert(name)}`}
      description="You can no longer log in with this passkey. Existing sessions stay active."
    >
      <PasswordPrompt button="Remove" isDanger onPassword={remove} onClose={onClose} />
    </Dialog>
  );
}
