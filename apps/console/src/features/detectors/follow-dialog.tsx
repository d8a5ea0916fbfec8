"use client";
import { DETECTORS, type Detector, shellWord } from "@redoubt/shared";
import { useMutation, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { SelectField, TextField } from "@/ui/field";
import { CommandLine } from "@/ui/hash";
import { FormDialog } from "../shell/form-dialog";
import { tools } from "./tools";

export function FollowDialog({ onClose }: { onClose: () => void }) {
  const trpc = useTRPC();
  const nodes = useQuery(trpc.cluster.nodes.queryOptions()).data ?? [];
  const [chosen, setChosen] = useState<string>();
  const [detector, setDetector] = useState<Detector>("aide");
  const [file, setFile] = useState(tools.aide.file);
  const follow = useMutation(trpc.detectors.follow.mutationOptions(useRefresh(trpc.detectors.pathKey(), onClose)));
  const node = chosen ?? nodes[0]?.name;
  function choose(value: string) {
    const tool = DETECTORS.find((each) => each === value) ?? "aide";
    // Keep a custom path.
    if (file === tools[detector].file) setFile(tools[tool].file);
    setDetector(tool);
  }
  return (
    <FormDialog
      title="Follow a file"
      description="The node’s agent reads new lines of this file, as the user that runs the cluster."
      action="Follow"
      sending={follow}
      onSend={() => node !== undefined && follow.mutate({ node, detector, file })}
      onClose={onClose}
      after={
        <CommandLine command={`npx redoubt incident detector add ${node ?? "NODE"} ${detector} ${shellWord(file)}`} />
      }
    >
      {(problems) => (
        <>
          <div className="grid items-start gap-4 sm:grid-cols-2">
            <SelectField
              label="Node"
              value={node ?? ""}
              onChange={(event) => setChosen(event.target.value)}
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
            value={file}
            onChange={(event) => setFile(event.target.value)}
            error={problems.file}
            autoComplete="off"
            spellCheck={false}
            required
          />
        </>
      )}
    </FormDialog>
  );
}
