"use client";
/** The heartbeat to an outside monitor: its state and its settings. */
import { durationText } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { formatDuration } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { TextField } from "@/ui/field";
import { ConfirmButton } from "@/ui/forms/confirm";
import { DurationField, secondsOf } from "@/ui/forms/duration-field";
import { PageHeader } from "@/ui/page";
import { Status } from "@/ui/status";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { FormDialog } from "../shell/form-dialog";
import { usePermission } from "../shell/use-permission";

type HeartbeatStatus = Answers["monitoring"]["heartbeat"];

export function HeartbeatPanel() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.monitoring.heartbeat.queryOptions(), refetchInterval: beatMs });
  const mayChange = usePermission("alert.configure");
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <PageHeader
        title="Outside heartbeat"
        sentence="A cluster that is down cannot send alerts. It therefore calls an outside monitor regularly, which raises an alarm when the calls stop."
      />
      {data === undefined ? (
        <Unavailable error={error} what="the heartbeat" />
      ) : (
        <div className="flex flex-wrap items-center justify-between gap-3 border-line border-y py-3">
          <HeartbeatState heartbeat={data} />
          {mayChange && (
            <Button size="sm" onClick={() => setOpen(true)}>
              {data === null ? "Set up heartbeat…" : "Change heartbeat…"}
            </Button>
          )}
          {isOpen && <HeartbeatDialog heartbeat={data} onClose={() => setOpen(false)} />}
        </div>
      )}
    </>
  );
}

function HeartbeatState({ heartbeat }: { heartbeat: HeartbeatStatus }) {
  if (heartbeat === null)
    return (
      <Status tone="idle" wrap>
        Not set up. If this machine or the configuration manager stays down, no alert is sent.
      </Status>
    );
  const { address, intervalSeconds, lastSentAt, problem } = heartbeat;
  return (
    <div className="flex min-w-0 flex-col gap-1">
      <span className="break-words">
        {inert(address)} every {formatDuration(intervalSeconds * 1000)}
      </span>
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

function HeartbeatDialog({ heartbeat, onClose }: { heartbeat: HeartbeatStatus; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const [address, setAddress] = useState("");
  const [interval, setInterval] = useState(durationText((heartbeat?.intervalSeconds || 60) * 1_000));
  const save = useMutation(
    trpc.monitoring.setHeartbeat.mutationOptions({
      onSuccess(status) {
        queryClient.setQueryData(trpc.monitoring.heartbeat.queryKey(), status);
        if (!status?.problem) onClose();
      },
    }),
  );
  const failure = save.data?.problem;
  return (
    <FormDialog
      title="Heartbeat"
      description="The cluster requests this URL for as long as it serves and can send alerts. Use a monitor that raises an alarm when the requests stop."
      action={save.isPending ? "Sending…" : "Save and send"}
      sending={save}
      onSend={() => save.mutate({ address: address.trim(), intervalSeconds: secondsOf(interval) })}
      onClose={onClose}
      leave={failure ? "Close" : "Cancel"}
    >
      {(problems) => (
        <>
          <TextField
            label="Heartbeat URL"
            placeholder="https://monitor.example.org/ping/…"
            hint="It is kept secret and not shown in full again."
            value={address}
            autoComplete="off"
            spellCheck={false}
            inputMode="url"
            onChange={(event) => setAddress(event.target.value)}
            error={problems.address}
          />
          <DurationField
            label="Interval"
            hint="Such as 30s or 5m."
            value={interval}
            onChange={setInterval}
            error={problems.intervalSeconds}
          />
          {failure && (
            <Banner tone="warn" title="Saved, but the first heartbeat was not delivered" urgent>
              {inert(failure)}
            </Banner>
          )}
          {heartbeat !== null && (
            <div>
              <ConfirmButton
                size="sm"
                disabled={save.isPending}
                question="Turn the heartbeat off?"
                consequence="Its URL is deleted, and the monitor will report the cluster as down."
                action="Turn off"
                onConfirm={() => save.mutate(null)}
              >
                Turn off
              </ConfirmButton>
            </div>
          )}
        </>
      )}
    </FormDialog>
  );
}
