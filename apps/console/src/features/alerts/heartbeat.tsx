"use client";
/** The heartbeat to an outside monitor: its state and its settings. */
import { durationText } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { TextField } from "@/ui/field";
import { DurationField, secondsOf } from "@/ui/forms/fields";
import { useForm } from "@/ui/forms/use-form";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { SenderDialog } from "./sender-dialog";
import { SetUpRow } from "./set-up-row";

type HeartbeatStatus = Answers["monitoring"]["heartbeat"];

export function HeartbeatRow() {
  const { data } = useQuery({ ...useTRPC().monitoring.heartbeat.queryOptions(), refetchInterval: beatMs });
  if (data === undefined) return null;
  return (
    <SetUpRow
      name="heartbeat"
      title="Outside heartbeat"
      purpose="Lets another monitor alert you when this cluster is down"
      setting={data && `${inert(data.address)} every ${formatDuration(data.intervalSeconds * 1000)}`}
      state={<HeartbeatState heartbeat={data} />}
      subject="the heartbeat"
    >
      {(onClose) => <HeartbeatDialog heartbeat={data} onClose={onClose} />}
    </SetUpRow>
  );
}

function HeartbeatState({ heartbeat }: { heartbeat: HeartbeatStatus }) {
  if (heartbeat === null) return <Status tone="idle">Not configured</Status>;
  const { lastSentAt, problem } = heartbeat;
  return (
    <div className="flex min-w-0 flex-col gap-1">
      {problem !== null && (
        <Status tone="bad" wrap>
          {inert(problem)}
        </Status>
      )}
      {lastSentAt !== null && (
        <Status tone={problem === null ? "good" : "idle"}>
          Last accepted <Time iso={lastSentAt} />
        </Status>
      )}
    </div>
  );
}

const removal = {
  label: "Turn off",
  question: "Turn the heartbeat off?",
  consequence: "Its URL is deleted, and the monitor will report the cluster as down.",
  action: "Turn off",
};

function HeartbeatDialog({ heartbeat, onClose }: { heartbeat: HeartbeatStatus; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const form = useForm({ address: "", intervalSeconds: durationText((heartbeat?.intervalSeconds || 60) * 1_000) });
  const save = useMutation(
    trpc.monitoring.setHeartbeat.mutationOptions({
      onSuccess(status) {
        queryClient.setQueryData(trpc.monitoring.heartbeat.queryKey(), status);
        if (!status?.problem) onClose();
      },
    }),
  );
  return (
    <SenderDialog
      title="Heartbeat"
      description="The cluster requests this URL for as long as it serves and can send alerts. Use a monitor that raises an alarm when the requests stop."
      action="Save and send"
      form={form}
      onSend={({ address, intervalSeconds }) =>
        save.mutateAsync({ address: address.trim(), intervalSeconds: secondsOf(intervalSeconds) })
      }
      onClose={onClose}
      objectionTitle="Saved, but the first heartbeat was not delivered"
      objection={save.data?.problem}
      removal={removal}
      onRemove={heartbeat === null ? undefined : () => save.mutateAsync(null)}
    >
      <TextField
        label="Heartbeat URL"
        placeholder="https://monitor.example.org/ping/…"
        hint="It is kept secret and not shown in full again."
        autoComplete="off"
        spellCheck={false}
        inputMode="url"
        {...form.field("address")}
      />
      <DurationField label="Interval" hint="Such as 30s or 5m." form={form} name="intervalSeconds" />
    </SenderDialog>
  );
}
