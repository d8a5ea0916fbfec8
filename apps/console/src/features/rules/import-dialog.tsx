"use client";
/** Imports an exported file of rules: first as a dry run, whose result is the preview. */
import { parseJsonFile } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { type Fact, Facts } from "@/ui/facts";
import { CheckField, TextField } from "@/ui/field";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { useRulesRefresh } from "./rule-parts";

/** Slightly less than the administration API accepts in one call. */
const bytesMax = 250 * 1024;
const titles = {
  created: "Created",
  changed: "Changed",
  unchanged: "Unchanged",
  removed: "Removed",
  shadowed: "Shadow until backtested",
} as const;

export function ImportDialog({ onClose }: { onClose: () => void }) {
  const trpc = useTRPC();
  const preview = useMutation(trpc.rules.import.mutationOptions());
  const apply = useMutation(trpc.rules.import.mutationOptions(useRulesRefresh(onClose)));
  const form = useForm({ file: "", prune: false });
  const { prune } = form.values;
  const setProblem = (message: string) => form.setError("file", { message });
  const order = preview.variables;
  async function choose(chosen: File | undefined) {
    preview.reset();
    form.clearErrors();
    if (!chosen) return;
    try {
      // The manager validates the content.
      const file = parseJsonFile(new Uint8Array(await chosen.arrayBuffer())) as NonNullable<typeof order>["file"];
      if (new Blob([JSON.stringify(file)]).size > bytesMax)
        setProblem(`Expected at most ${bytesMax / 1024} KiB of rules.`);
      else preview.mutate({ file, prune, dryRun: true });
    } catch (error) {
      setProblem(`The file is not JSON: ${(error as Error).message}`);
    }
  }
  const facts = Object.entries(titles).flatMap(([change, title]): Fact[] => {
    const names = preview.data?.[change as keyof typeof titles] ?? [];
    return names.length === 0 ? [] : [[title, names.join(", ")]];
  });
  return (
    <FormDialog
      title="Import rules"
      description="Rules are created or updated by name. Nothing changes until you confirm the preview."
      action="Import"
      form={form}
      isWaiting={preview.isPending}
      disabledReason={!preview.isSuccess && "Choose a valid file first."}
      onSend={() =>
        order &&
        apply.mutateAsync(
          { ...order, dryRun: false, previewId: preview.data?.previewId },
          { onError: () => preview.mutate(order) },
        )
      }
      onClose={onClose}
      after={<CommandLine command={`npx redoubt rule import rules.json${prune ? " --prune" : ""}`} />}
    >
      <TextField
        label="File"
        type="file"
        accept=".json,application/json"
        className="[&_input]:py-1 [&_input]:file:mr-3 [&_input]:file:font-medium"
        error={preview.error ? problemOf(preview.error).sentence : form.formState.errors.file?.message}
        onChange={({ target }) => void choose(target.files?.[0])}
      />
      <CheckField
        label="Remove the rules that the file does not have"
        checked={prune}
        onChange={({ target }) => {
          form.setValue("prune", target.checked);
          if (order) preview.mutate({ ...order, prune: target.checked });
        }}
      />
      {preview.isSuccess && (facts.length === 0 ? <p>The file has no rules.</p> : <Facts facts={facts} />)}
    </FormDialog>
  );
}
