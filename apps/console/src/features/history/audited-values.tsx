"use client";
/** Users' values are loaded only on request, because each read is audited. */
import type { ReactNode } from "react";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { useDialog } from "@/ui/forms/dialog-host";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { usePermission } from "../shell/use-permission";

export interface Reading {
  readonly unmask?: boolean;
  readonly reason?: string;
}

interface AuditedValuesProps {
  label: string;
  sending: { readonly isPending: boolean; readonly error: unknown };
  isMasked: boolean;
  onRead: (reading: Reading) => Promise<unknown>;
  /** Undefined until the values are loaded. */
  children: ReactNode;
}

export function AuditedValues({ label, sending, isMasked, onRead, children }: AuditedValuesProps) {
  const mayRead = usePermission("payload.read");
  const mayUnmask = usePermission("payload.unmask");
  const open = useDialog();
  const ask = (unmask: boolean) =>
    open((close) => (
      <ReasonDialog
        title={unmask ? "Show confidential fields" : label}
        description="The audit log records that you read these values, and why."
        action="Show"
        onSend={(reason) => onRead({ unmask, reason }).then(close)}
        onClose={close}
      />
    ));
  // `sending` has the error.
  const read = () => onRead({}).catch(() => undefined);
  if (!mayUnmask) return <p className="text-ink-faint">Values require the reviewer, approver or admin role.</p>;
  return (
    <div className="flex flex-col gap-2">
      {children ?? (
        <Button
          size="sm"
          className="self-start"
          disabled={sending.isPending}
          onClick={() => (mayRead ? read() : ask(false))}
        >
          {label}
        </Button>
      )}
      {isMasked && (
        <Button size="sm" className="self-start" onClick={() => ask(true)}>
          Unmask…
        </Button>
      )}
      <ErrorText error={sending.error} />
    </div>
  );
}
