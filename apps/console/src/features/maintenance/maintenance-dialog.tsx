"use client";
import { useMutation, useQuery } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { toLocalInput } from "@/text/format";
import { SelectField, TextField } from "@/ui/field";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";

const hourMs = 3_600_000;

const isoOf = (local: string): string => new Date(local).toJSON();

export function MaintenanceDialog({ node: preset, onClose }: { node?: string; onClose: () => void }) {
  const trpc = useTRPC();

  const nodes = useQuery(trpc.cluster.nodes.queryOptions()).data ?? [];
  const form = useForm({ node: preset ?? "", since: "", until: toLocalInput(Date.now() + 2 * hourMs), reason: "" });
  const add = useMutation(trpc.maintenance.add.mutationOptions(useRefresh(trpc.maintenance.pathKey(), onClose)));
  const node = form.values.node || (nodes[0]?.name ?? "");
  return (
    <FormDialog
      title="Schedule maintenance"
      description="Down alerts for this node and its servers are suppressed. Anything still down when maintenance ends raises an alert."
      action="Schedule"
      form={form}
      onSend={({ since, until, reason }) =>
        add.mutateAsync({ node, since: since ? isoOf(since) : null, until: isoOf(until), reason })
      }
      onClose={onClose}
      after={<CommandLine command={`npx redoubt node maintenance add ${node || "NODE"} --for 2h`} />}
    >
      <SelectField
        label="Node"
        {...form.field("node")}
        value={node}
        options={nodes.map(({ name }) => ({ value: name, label: name }))}
      />
      <div className="grid items-start gap-4 sm:grid-cols-2">
        <TextField label="From" type="datetime-local" hint="Leave empty to start now." {...form.field("since")} />
        <TextField label="Until" type="datetime-local" {...form.field("until", { required: true })} />
      </div>
      <ReasonField form={form} />
    </FormDialog>
  );
}
