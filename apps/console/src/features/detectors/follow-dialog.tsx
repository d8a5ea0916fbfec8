"use client";
import { DETECTORS, type Detector, shellWord } from "@redoubt/shared";
import { useMutation, useQuery } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { SelectField, TextField } from "@/ui/field";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { tools } from "./tools";

export function FollowDialog({ onClose }: { onClose: () => void }) {
  const trpc = useTRPC();
  const nodes = useQuery(trpc.cluster.nodes.queryOptions()).data ?? [];
  const form = useForm({ node: "", detector: "aide" as Detector, file: tools.aide.file as string });
  const { detector, file } = form.values;
  const follow = useMutation(trpc.detectors.follow.mutationOptions(useRefresh(trpc.detectors.pathKey(), onClose)));
  const node = form.values.node || (nodes[0]?.name ?? "");
  function choose(value: string) {
    const tool = DETECTORS.find((each) => each === value) ?? "aide";
    // Keep a custom path.
    if (file === tools[detector].file) form.setValue("file", tools[tool].file);
    form.setValue("detector", tool);
  }
  return (
    <FormDialog
      title="Follow a file"
      description="The node’s agent reads new lines of this file, as the user that runs the cluster."
      action="Follow"
      form={form}
      onSend={() => follow.mutateAsync({ node, detector, file })}
      onClose={onClose}
      after={
        <CommandLine command={`npx redoubt incident detector add ${node || "NODE"} ${detector} ${shellWord(file)}`} />
      }
    >
      <div className="grid items-start gap-4 sm:grid-cols-2">
        <SelectField
          label="Node"
          {...form.field("node")}
          value={node}
          options={nodes.map(({ name }) => ({ value: name, label: name }))}
        />
        <SelectField
          label="Tool"
          value={detector}
          onChange={(event) => choose(event.target.value)}
          options={DETECTORS.map((each) => ({ value: each, label: tools[each].title }))}
        />
      </div>
      <TextField
        label="File"
        hint={tools[detector].hint}
        autoComplete="off"
        spellCheck={false}
        {...form.field("file", { required: true })}
      />
    </FormDialog>
  );
}
