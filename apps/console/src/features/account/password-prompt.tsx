"use client";
/** Asks for the password again before login settings are changed: an open browser alone is not enough. */
import { type FormEvent, useState } from "react";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";

export interface PasswordPromptProps {
  button: string;
  isDanger?: boolean;
  /** Resolves to an error message, or null on success. */
  onPassword: (password: string) => Promise<string | null>;
  onClose: () => void;
}

export function PasswordPrompt({ button, isDanger = false, onPassword, onClose }: PasswordPromptProps) {
  const [problem, setProblem] = useState<string | null>(null);
  const [busy, setBusy] = useState(false);
  async function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    setBusy(true);
    setProblem(await onPassword(String(new FormData(event.currentTarget).get("password"))));
    setBusy(false);
  }
  return (
    <form onSubmit={(event) => void submit(event)} className="flex flex-col gap-4">
      {problem !== null && <Banner tone="bad" title={problem} urgent />}
      <TextField label="Your password" name="password" type="password" autoComplete="current-password" required />
      <div className="flex flex-wrap items-center justify-between gap-3">
        <Button onClick={onClose}>Cancel</Button>
        <Button look={isDanger ? "danger" : "primary"} type="submit" disabled={busy}>
          {button}
        </Button>
      </div>
    </form>
  );
}
