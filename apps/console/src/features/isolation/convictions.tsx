"use client";
/** Replicas and acceptance test servers that were caught lying, and the progress of their replacement. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import type { Conviction } from "@/live/types";
import { Button } from "@/ui/button";
import { ConfirmButton } from "@/ui/forms/confirm";
import { useDialog } from "@/ui/forms/dialog-host";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { CommandLine } from "@/ui/hash";
import { Empty, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import type { Tone } from "@/ui/tone";
import { Unavailable } from "@/ui/unavailable";
import { Why } from "../nodes/state-notes";
import { usePermission } from "../shell/use-permission";

const tones: Record<Conviction["state"], Tone> = {
  waiting: "bad",
  isolating: "warn",
  rejoining: "warn",
  replaced: "good",
  dismissed: "idle",
};

const CLOSED_SHOWN = 5;

const decisions = {
  replace: {
    label: "Replace",
    description:
      "The server is archived and replaced as soon as the others have a quorum without it. A replica that is proved faulty loses its journal and copies all data again.",
  },
  dismiss: { label: "Dismiss", description: "The server is trusted again as it is, until it is caught again." },
} as const;

interface Decision {
  kind: keyof typeof decisions;
  server: string;
}

export function Convictions({ className }: { className: string }) {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.convictions.list.queryOptions(), refetchInterval: beatMs });
  const mayChange = usePermission("server.isolate");
  const open = useDialog();
  const decide = (decision: Decision) => open((close) => <DecisionDialog decision={decision} onClose={close} />);
  const all = data?.convictions ?? [];
  const closed = all.filter(({ endedAt }) => endedAt !== null).slice(0, CLOSED_SHOWN);
  const shown = [...all.filter(({ endedAt }) => endedAt === null), ...closed];
  return (
    <Section id="convictions" title="Convicted servers" className={className}>
      {data === undefined ? (
        <Unavailable error={error} what="the convicted servers" />
      ) : (
        <>
          <Automatic isOn={data.automatic} mayChange={mayChange} />
          {shown.length === 0 ? (
            <Empty title="No convicted servers">
              A replica or acceptance test server that is caught lying is isolated, rebuilt and readmitted.
            </Empty>
          ) : (
            <ConvictionsTable convictions={shown} onDecide={mayChange ? decide : undefined} />
          )}
        </>
      )}
    </Section>
  );
}

function Automatic({ isOn, mayChange }: { isOn: boolean; mayChange: boolean }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const set = useMutation(
    trpc.convictions.setAutomatic.mutationOptions({
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.convictions.pathKey() }),
    }),
  );
  return (
    <div className="mb-2 flex flex-wrap items-center gap-x-3 gap-y-1 text-ink-soft">
      <p>
        {isOn
          ? "Automatic replacement is on."
          : "Automatic replacement is off: a convicted server keeps running until you replace it."}
      </p>
      {mayChange && (
        <ConfirmButton
          size="sm"
          disabled={set.isPending}
          question={`Turn automatic replacement ${isOn ? "off" : "on"}?`}
          consequence={
            isOn
              ? "A convicted server keeps running until you replace it."
              : "Convicted servers are replaced without asking."
          }
          action={isOn ? "Turn off" : "Turn on"}
          onConfirm={() => set.mutate({ automatic: !isOn })}
        >
          Turn automatic replacement {isOn ? "off" : "on"}
        </ConfirmButton>
      )}
      {set.isError && (
        <p role="alert" className="text-bad text-xs">
          {problemOf(set.error).sentence}
        </p>
      )}
    </div>
  );
}

interface TableProps {
  convictions: readonly Conviction[];
  onDecide: ((decision: Decision) => void) | undefined;
}

function ConvictionsTable({ convictions, onDecide }: TableProps) {
  return (
    <Table label="Convicted servers" stacks>
      <Head
        titles={["Server", "Convicted", "Evidence", "Replacement", onDecide !== undefined && { unseen: "Actions" }]}
      />
      <tbody>
        {convictions.map(({ convictionId, server, convictedAt, act, proved, evidence, state, detail }) => (
          <Row key={convictionId} className="align-top">
            <RowHeader className="whitespace-nowrap">{server}</RowHeader>
            <Cell data-label="Convicted">
              <Time iso={convictedAt} />
            </Cell>
            <Cell data-label="Evidence">
              {act.replaceAll("-", " ")}, {proved ? "proved" : "not provable"}
              <Why cause={evidence} />
            </Cell>
            <Cell data-label="Replacement">
              <Status tone={tones[state]}>{state}</Status>
              <Why cause={detail} />
            </Cell>
            {onDecide && (
              <Cell>
                <span className="flex justify-end gap-2">
                  {(state === "waiting" ? (["replace", "dismiss"] as const) : []).map((kind) => (
                    <Button
                      key={kind}
                      size="sm"
                      aria-label={`${decisions[kind].label} ${server}`}
                      onClick={() => onDecide({ kind, server })}
                    >
                      {decisions[kind].label}…
                    </Button>
                  ))}
                </span>
              </Cell>
            )}
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function DecisionDialog({ decision: { kind, server }, onClose }: { decision: Decision; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();

  const options = {
    onSuccess: onClose,
    onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.convictions.pathKey() }),
  };
  const replace = useMutation(trpc.convictions.replace.mutationOptions(options));
  const dismiss = useMutation(trpc.convictions.dismiss.mutationOptions(options));
  const sending = kind === "replace" ? replace : dismiss;
  const { label, description } = decisions[kind];
  return (
    <ReasonDialog
      title={kind === "replace" ? `Replace ${server}` : `Dismiss the conviction of ${server}`}
      description={description}
      action={label}
      onSend={(reason) => sending.mutateAsync({ server, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt server conviction ${kind} ${server}`} />}
    />
  );
}
