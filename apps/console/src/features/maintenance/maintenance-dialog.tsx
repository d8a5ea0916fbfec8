"use client";
import { useMutation, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { toLocalInput } from "@/text/format";
import { SelectField, TextField } from "@/ui/field";
import { CommandLine } from "@/ui/hash";
import { FormDialog } from "../shell/form-dialog";
import { ReasonField, useReason } from "../shell/reason-field";

const hourMs = 3_600_000;

/** Undefined where the field is empty. */
const isoOf = (local: string): string | undefined => (local === "" ? undefined : new Date(local).toISOString());

export function MaintenanceDialog({ node: preset, onClose }: { node?: string; onClose: () => void }) {
  const trpc = useTRPC();
  const reason = useReason();
  const nodes = useQuery(trpc.cluster.nodes.queryOptions()).data ?? [];
  const [chosen, setChosen] = useState(preset);
  const [since, setSince] = useState("");
  const [until, setUntil] = useState(() => toLocalInput(Date.now() + 2 * hourMs));
  const add = useMutation(trpc.maintenance.add.mutationOptions(useRefresh(trpc.maintenance.pathKey(), onClose)));
  const node = chosen ?? nodes[0]?.name;
  const send = () => {
    const end = isoOf(until);
    if (reason.isGiven() && node !== undefined && end !== undefined)
      add.mutate({ node, since: isoOf(since) ?? null, until: end, reason: reason.text });
  };
  return (
    <FormDialog
      title="Schedule maintenance"
      description="Down alerts for this node and its servers are suppressed. Anything still down when maintenance ends raises an alert."
      action="Schedule"
      sending={add}
      onSend={send}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt node maintenance add ${node ?? "NODE"} --for 2h`} />}
    >
      {(problems) => (
        <>
          <SelectField
            label="Node"
            value={node ?? ""}
            onChange={(event) => setChosen(event.target.value)}
            options={nodes.map(({ name }) => ({ value: name, label: name }))}
          />
          <div className="grid items-start gap-4 sm:grid-cols-2">
            <TextField
              label="From"
              type="datetime-local"
              hint="Leave empty to start now."
              value={since}
              onChange={(event) => setSince(event.target.value)}
              error={problems.since}
            />
            <TextField
              label="Until"
              type="datetime-local"
              value={until}
              onChange={(event) => setUntil(event.target.value)}
              error={problems.until}
              required
            />
          </div>
          <ReasonField reason={reason} />
        </>
      )}
    </FormDialog>
  );
}
