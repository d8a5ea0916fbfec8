"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { SelectField } from "@/ui/field";
import { CommandLine } from "@/ui/hash";
import { BacktestResult } from "../backtest/backtest-result";
import { FormDialog } from "../shell/form-dialog";
import { ReasonDialog } from "../shell/reason-dialog";
import { ReasonField, useReason } from "../shell/reason-field";
import { modes, type Pausable, pausables, type Signature } from "./words";

interface Props {
  signature: Signature;
  onClose: () => void;
}

function useRefresh(): () => Promise<unknown> {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const keys = [trpc.signatures.overview.queryKey(), trpc.cluster.status.queryKey()];
  return () => Promise.all(keys.map((queryKey) => queryClient.invalidateQueries({ queryKey })));
}

function Backtest({ signatureId }: { signatureId: string }) {
  const start = useMutation(useTRPC().signatures.backtest.mutationOptions());
  return (
    <div className="flex flex-col gap-3">
      <div>
        <Button disabled={start.isPending} onClick={() => start.mutate({ signatureId })}>
          Run backtest
        </Button>
      </div>
      {start.error && <Banner tone="bad" title={problemOf(start.error).sentence} urgent />}
      {start.data && <BacktestResult backtestId={start.data.backtestId} />}
    </div>
  );
}

export function BacktestDialog({ signature: { signatureId }, onClose }: Props) {
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={`Backtest ${signatureId}`}
      description="Lists the verified and the quarantined requests that this signature matches. It changes nothing."
    >
      <div className="flex flex-col gap-4">
        <Backtest signatureId={signatureId} />
        <CommandLine command={`npx redoubt signature backtest ${signatureId}`} />
      </div>
    </Dialog>
  );
}

export function ModeDialog({ signature, onClose }: Props) {
  const { signatureId, mayEnforce } = signature;
  const [mode, setMode] = useState(signature.mode);
  const change = useMutation(
    useTRPC().signatures.setMode.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }),
  );
  const options = Object.entries(modes)
    .filter(([value]) => mayEnforce || value !== "enforce")
    .map(([value, { title }]) => ({ value, label: title }));
  return (
    <ReasonDialog
      title={`Change the mode of ${signatureId}`}
      description={
        mayEnforce ? signature.reason : "Shadow runs have not confirmed this signature, so it cannot be enforced."
      }
      action="Change mode"
      isReady={mode !== signature.mode}
      sending={change}
      onSend={(reason) => change.mutate({ signatureId, mode, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt signature mode ${signatureId} ${mode}`} />}
    >
      <SelectField
        label="Mode"
        value={mode}
        options={options}
        hint={modes[mode].effect}
        onChange={(event) => setMode(event.target.value as Signature["mode"])}
      />
      {mode === "enforce" && mode !== signature.mode && <Backtest signatureId={signatureId} />}
    </ReasonDialog>
  );
}

export function RemoveDialog({ signature: { signatureId }, onClose }: Props) {
  const remove = useMutation(
    useTRPC().signatures.remove.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }),
  );
  return (
    <ReasonDialog
      title={`Remove ${signatureId}`}
      description="Matching requests are executed and tested as usual. Blocks stay, and a new attack can add the signature again."
      action="Remove"
      look="danger"
      sending={remove}
      onSend={(reason) => remove.mutate({ signatureId, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt signature remove ${signatureId}`} />}
    />
  );
}

export function PauseDialog({ what, paused, onClose }: { what: Pausable; paused: boolean; onClose: () => void }) {
  const reason = useReason();
  const change = useMutation(
    useTRPC().signatures.pause.mutationOptions({
      onSuccess: ({ isApplied }) => isApplied && onClose(),
      onSettled: useRefresh(),
    }),
  );
  const verb = paused ? "Pause" : "Resume";
  return (
    <FormDialog
      title={`${verb} ${pausables[what].name}`}
      description={paused ? pausables[what].paused : pausables[what].resumed}
      action={verb}
      sending={change}
      onSend={() => reason.isGiven() && change.mutate({ what, paused, reason: reason.text })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt quarantine ${verb.toLowerCase()} ${what}`} />}
    >
      <ReasonField reason={reason} />
      {change.data?.isApplied === false && (
        <Banner tone="warn" title="Saved, but the traffic regulator has not confirmed it" urgent>
          It applies once the regulator answers.
        </Banner>
      )}
    </FormDialog>
  );
}
