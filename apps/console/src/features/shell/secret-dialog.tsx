"use client";
/** Shows a new key or token. The cluster stores only its hash, so this is the only chance to copy it. */
import type { ReactNode } from "react";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { CopyButton } from "@/ui/hash";

export interface SecretDialogProps {
  title: string;
  kind: "key" | "token";
  secret: string;
  onClose: () => void;
  children?: ReactNode;
}

export function SecretDialog({ title, kind, secret, onClose, children }: SecretDialogProps) {
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={title}
      description={`Copy the ${kind} now. It cannot be shown again.`}
    >
      <div className="flex flex-col gap-4">
        <div className="flex items-center gap-2 rounded-md border border-line bg-sunken py-1.5 pr-1.5 pl-3">
          <output aria-label={`New ${kind}`} className="min-w-0 flex-1 select-all break-all font-mono text-xs">
            {secret}
          </output>
          <CopyButton text={secret} label={`Copy ${kind}`} />
        </div>
        {children}
        <Button look="primary" className="self-end" onClick={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}
