"use client";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { SelectField } from "@/ui/field";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog, ReasonDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { BacktestResult } from "../backtest/backtest-result";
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
  const form = useForm({ mode: signature.mode, reason: "" });
  const { mode } = form.values;
  const change = useMutation(
    useTRPC().signatures.setMode.mutationOptions({ onSuccess: onClose, onSettled: useRefresh() }),
  );
  const options = Object.entries(modes)
    .filter(([value]) => mayEnforce || value !== "enforce")
    .map(([value, { title }]) => ({ value, label: title }));
  return (
    <FormDialog
      title={`Change the mode of ${signatureId}`}
      description={
        mayEnforce ? signature.reason : "Shadow runs have not confirmed this signature, so it cannot be enforced."
      }
      action="Change mode"
      disabledReason={mode === signature.mode && "Choose another mode."}
      form={form}
      onSend={(values) => change.mutateAsync({ signatureId, ...values })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt signature mode ${signatureId} ${mode}`} />}
    >
      <SelectField label="Mode" options={options} hint={modes[mode].effect} {...form.field("mode")} />
      {mode === "enforce" && mode !== signature.mode && <Backtest signatureId={signatureId} />}
      <ReasonField form={form} />
    </FormDialog>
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
      onSend={(reason) => remove.mutateAsync({ signatureId, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt signature remove ${signatureId}`} />}
    />
  );
}

export function PauseDialog({ what, paused, onClose }: { what: Pausable; paused: boolean; onClose: () => void }) {
  const change = useMutation(
    useTRPC().signatures.pause.mutationOptions({
      onSuccess: ({ isApplied }) => isApplied && onClose(),
      onSettled: useRefresh(),
    }),
  );
  const verb = paused ? "Pause" : "Resume";
  return (
    <ReasonDialog
      title={`${verb} ${pausables[what].name}`}
      description={paused ? pausables[what].paused : pausables[what].resumed}
      action={verb}
      onSend={(reason) => change.mutateAsync({ what, paused, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt quarantine ${verb.toLowerCase()} ${what}`} />}
    >
      {change.data?.isApplied === false && (
        <Banner tone="warn" title="Saved, but the traffic regulator has not confirmed it" urgent>
          It applies once the regulator answers.
        </Banner>
      )}
    </ReasonDialog>
  );
}
