"use client";
/** Freezes a server, preserves its data, and replaces it with a clean one. */
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useState } from "react";
import { useTRPC } from "@/live/trpc";
import { SelectField } from "@/ui/field";
import { CommandLine } from "@/ui/hash";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";
import { ForceField } from "./force-field";

/** The others hold keys of the whole cluster; the manager refuses them. */
export const isolable: readonly string[] = ["execution-server", "acceptance-test-server", "state-replica"];

/** Without `server` the dialog offers a choice. */
export function IsolateDialog({ server: fixed, onClose }: { server?: string; onClose: () => void }) {
  const trpc = useTRPC();
  const queryClient = useQueryClient();
  const reason = useReason();
  const nodes = useQuery(trpc.cluster.nodes.queryOptions()).data ?? [];
  const servers = nodes
    .flatMap((node) => node.servers)
    .filter(({ component }) => isolable.includes(component))
    .map(({ name }) => name)
    .sort();
  const [chosen, setChosen] = useState<string>();
  const [force, setForce] = useState(false);
  const isolate = useMutation(
    trpc.isolation.isolate.mutationOptions({
      onSuccess: onClose,
      onSettled: () => queryClient.invalidateQueries({ queryKey: trpc.isolation.pathKey() }),
    }),
  );
  const server = fixed ?? chosen ?? servers[0];
  const send = () => {
    if (reason.isGiven() && server !== undefined) isolate.mutate({ server, force, reason: reason.text });
  };
  return (
    <FormDialog
      title={`Isolate ${fixed ?? "a server"}`}
      description="Its certificate is revoked and the process is frozen for up to a minute while its memory, files and log are archived. A clean process then replaces it."
      action="Isolate"
      sending={isolate}
      onSend={send}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt server isolate ${server ?? "SERVER"}${force ? " --force" : ""}`} />}
    >
      {fixed === undefined && (
        <SelectField
          label="Server"
          value={server ?? ""}
          onChange={(event) => setChosen(event.target.value)}
          options={servers.map((name) => ({ value: name, label: name }))}
        />
      )}
      <ReasonField reason={reason} />
      <ForceField error={isolate.error} force={force} onChange={setForce} />
    </FormDialog>
  );
}
