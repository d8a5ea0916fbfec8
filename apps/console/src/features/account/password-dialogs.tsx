"use client";
import { useRouter } from "next/navigation";
import { useState } from "react";
import { authClient, authProblem, authSentence } from "@/live/auth-client";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { PasswordPrompt } from "./password-prompt";
import { RecoveryCodes } from "./recovery-codes";

export function TurnOffDialog({ onClose }: { onClose: () => void }) {
  const router = useRouter();
  async function turnOff(password: string) {
    const problem = await authProblem(authClient.twoFactor.disable({ password }));
    if (problem !== null) return problem;
    onClose();
    router.refresh();
    return null;
  }
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title="Turn off the second factor"
      description="Your recovery codes are revoked. Unless you have a passkey, your password alone will be enough to log in."
    >
      <PasswordPrompt button="Turn off" isDanger onPassword={turnOff} onClose={onClose} />
    </Dialog>
  );
}

export function RecoveryCodesDialog({ onClose }: { onClose: () => void }) {
  const [codes, setCodes] = useState<readonly string[] | null>(null);
  async function make(password: string) {
    const { data, error } = await authClient.twoFactor
      .generateBackupCodes({ password })
      .catch(() => ({ data: null, error: { status: 0 } }));
    if (error !== null) return authSentence(error);
    setCodes(data?.backupCodes ?? []);
    return null;
  }
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title="New recovery codes"
      description={codes === null ? "Your current codes will be revoked." : "Your previous codes have been revoked."}
    >
      {codes === null ? (
        <PasswordPrompt button="Generate codes" onPassword={make} onClose={onClose} />
      ) : (
        <div className="flex flex-col gap-4">
          <RecoveryCodes codes={codes} />
          <Button look="primary" className="self-end" onClick={onClose}>
            I have saved them
          </Button>
        </div>
      )}
    </Dialog>
  );
}
