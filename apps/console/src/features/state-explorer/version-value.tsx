"use client";
/** The value of a version. It is loaded only on request, because each read is audited. */
import { hasSecretValue } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import type { ObjectValue, StateVersion } from "@/live/types";
import { plural } from "@/text/format";
import { inert } from "@/text/inert";
import { Button } from "@/ui/button";
import { ErrorText } from "@/ui/error-text";
import { useDialog } from "@/ui/forms/dialog-host";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { ScrollBox } from "@/ui/scroll-box";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";

export function VersionValue({ object, version }: { object: string; version: StateVersion }) {
  const { number, c1, requestId, erasedAt } = version;
  const mayRead = usePermission("payload.read");
  const mayUnmask = usePermission("payload.unmask");
  const [value, setValue] = useState<ObjectValue>();
  const read = useMutation(useTRPC().state.value.mutationOptions({ gcTime: 0, onSuccess: setValue }));
  const open = useDialog();
  const ask = (unmask: boolean) =>
    open((close) => (
      <ReasonDialog
        title={unmask ? "Show confidential fields" : "Show the value"}
        description="The audit log records that you read this value, and why."
        action={unmask ? "Unmask" : "Show value"}
        onSend={(reason) => read.mutateAsync({ object, number, c1, requestId, unmask, reason }).then(close)}
        onClose={close}
      />
    ));
  if (erasedAt !== undefined)
    return (
      <Status tone="idle" wrap>
        Its value was erased at <Time iso={erasedAt} />
      </Status>
    );
  if (hasSecretValue(object)) return <p className="text-ink-faint">The value of a credential is never shown.</p>;
  if (!mayUnmask) return <p className="text-ink-faint">Values require the reviewer, approver or admin role.</p>;
  return (
    <div className="flex flex-col items-start gap-2">
      {value === undefined ? (
        <Button
          size="sm"
          disabled={read.isPending}
          onClick={() => (mayRead ? read.mutate({ object, number, c1, requestId }) : ask(false))}
        >
          Show value
        </Button>
      ) : (
        <Value value={value} />
      )}
      {value !== undefined && value.maskedFields.length > 0 && (
        <Button size="sm" onClick={() => ask(true)}>
          Unmask…
        </Button>
      )}
      {read.variables?.reason === undefined && <ErrorText error={read.error} />}
    </div>
  );
}

function Value({ value: { deleted, text, schemaVersion, confirmedBy } }: { value: ObjectValue }) {
  if (deleted) return <Status tone="idle">This version deletes the object</Status>;
  return (
    <>
      <ScrollBox label="Value" className="max-h-72 w-full rounded-md border border-line bg-sunken">
        <pre className="whitespace-pre-wrap break-all px-2.5 py-2 font-mono text-xs">{inert(indented(text))}</pre>
      </ScrollBox>
      <p className="text-ink-faint text-xs">
        Schema version {schemaVersion}, identical on {plural(confirmedBy.length, "replica")}
      </p>
    </>
  );
}

/** Text that parsing would alter (not JSON, duplicate keys, huge numbers) is shown as stored. */
function indented(text: string): string {
  try {
    const value: unknown = JSON.parse(text);
    return JSON.stringify(value).length === text.length ? JSON.stringify(value, null, 2) : text;
  } catch {
    return text;
  }
}
