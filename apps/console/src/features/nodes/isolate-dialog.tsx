"use client";
/** Freezes a server, preserves its data, and replaces it with a clean one. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import { SelectField } from "@/ui/field";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { ForceField } from "./force-field";

/** The others hold keys of the whole cluster; the manager refuses them. */
export const isolable: readonly string[] = ["execution-server", "acceptance-test-server", "state-replica"];

/** Without `server` the dialog offers a choice. */
export function IsolateDialog({ server: fixed, onClose }: { server?: string; onClose: () => void }) {
  const trpc = useTRPC();
  const form = useForm({ server: fixed ?? "", force: false, reason: "" });
  const nodes = useQuery(trpc.cluster.nodes.queryOptions()).data ?? [];
  const servers = nodes
    .flatMap((node) => node.servers)
    .filter(({ component }) => isolable.includes(component))
    .map(({ name }) => name)
    .sort();
  const isolate = useMutation(trpc.isolation.isolate.mutationOptions(useRefresh(trpc.isolation.pathKey(), onClose)));
  const { force } = form.values;
  const server = form.values.server || (servers[0] ?? "");
  return (
    <FormDialog
      title={`Isolate ${fixed ?? "a server"}`}
      description="Its certificate is revoked and the process is frozen for up to a minute while its memory, files and log are archived. A clean process then replaces it."
      action="Isolate"
      form={form}
      onSend={({ reason }) => isolate.mutateAsync({ server, force, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt server isolate ${server || "SERVER"}${force ? " --force" : ""}`} />}
    >
      {fixed === undefined && (
        <SelectField
          label="Server"
          options={servers.map((name) => ({ value: name, label: name }))}
          value={server}
          onChange={({ target }) => form.setValue("server", target.value)}
        />
      )}
      <ReasonField form={form} />
      <ForceField error={isolate.error} form={form} />
    </FormDialog>
  );
}
