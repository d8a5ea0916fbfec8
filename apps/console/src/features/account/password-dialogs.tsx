"use client";
import { useState } from "react";
import { authCall, authClient } from "@/live/auth-client";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { PasswordPrompt } from "./password-prompt";
import { RecoveryCodes } from "./recovery-codes";
import { useDone } from "./use-done";

export function TurnOffDialog({ onClose }: { onClose: () => void }) {
  const done = useDone(onClose);
  return (
    <PasswordPrompt
      title="Turn off the second factor"
      description="Your recovery codes are revoked. Unless you have a passkey, your password alone will be enough to log in."
      action="Turn off"
      look="danger"
      onSend={(password) => authCall(authClient.twoFactor.disable({ password })).then(done)}
      onClose={onClose}
    />
  );
}

export function RecoveryCodesDialog({ onClose }: { onClose: () => void }) {
  const [made, setMade] = useState<{ backupCodes: readonly string[] }>();
  const title = "New recovery codes";
  if (made === undefined)
    return (
      <PasswordPrompt
        title={title}
        description="Your current codes will be revoked."
        action="Generate codes"
        onSend={(password) => authCall(authClient.twoFactor.generateBackupCodes({ password })).then(setMade)}
        onClose={onClose}
      />
    );
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={title}
      description="Your previous codes have been revoked."
    >
      <div className="flex flex-col gap-4">
        <RecoveryCodes codes={made.backupCodes} />
        <Button look="primary" className="self-end" onClick={onClose}>
          I have saved them
        </Button>
      </div>
    </Dialog>
  );
}
