"use client";
/** Users' values are loaded only on request, because each read is audited. */
import { type ReactNode, useState } from "react";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { ReasonDialog } from "../shell/reason-dialog";
import { usePermission } from "../shell/use-permission";

export interface Reading {
  readonly unmask?: boolean;
  readonly reason?: string;
}

interface AuditedValuesProps {
  label: string;
  sending: { readonly isPending: boolean; readonly error: unknown };
  isMasked: boolean;
  onRead: (reading: Reading, done: () => void) => void;
  /** Undefined until the values are loaded. */
  children: ReactNode;
}

export function AuditedValues({ label, sending, isMasked, onRead, children }: AuditedValuesProps) {
  const mayRead = usePermission("payload.read");
  const mayUnmask = usePermission("payload.unmask");
  const [asking, setAsking] = useState<"masked" | "unmasked" | null>(null);
  const close = () => setAsking(null);
  if (!mayUnmask) return <p className="text-ink-faint">Values require the reviewer, approver or admin role.</p>;
  return (
    <div className="flex flex-col gap-2">
      {children ?? (
        <Button
          size="sm"
          className="self-start"
          disabled={sending.isPending}
          onClick={() => (mayRead ? onRead({}, close) : setAsking("masked"))}
        >
          {label}
        </Button>
      )}
      {isMasked && (
        <Button size="sm" className="self-start" onClick={() => setAsking("unmasked")}>
          Unmask…
        </Button>
      )}
      {asking === null ? (
        <ErrorText error={sending.error} />
      ) : (
        <ReasonDialog
          title={asking === "masked" ? label : "Show confidential fields"}
          description="The audit log records that you read these values, and why."
          action="Show"
          sending={sending}
          onSend={(reason) => onRead({ unmask: asking === "unmasked", reason }, close)}
          onClose={close}
        />
      )}
    </div>
  );
}
