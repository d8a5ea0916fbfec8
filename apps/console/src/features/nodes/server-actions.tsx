"use client";
/** Start, stop, replace, rejuvenate and isolate one server. A dialog closes when the command is accepted; the page shows the outcome. */
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { NodeDetail } from "@/live/types";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonField } from "@/ui/forms/fields";
import { FormDialog, ReasonDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { ReplaceButton } from "../placement/replace-dialog";
import { usePermission } from "../shell/use-permission";
import { ForceField } from "./force-field";
import { IsolateDialog, isolable } from "./isolate-dialog";
import { RenewDialog } from "./renew-dialog";

/** A server that keeps crashing is starting for much of the time. */
export const isFailing = ({ state }: Pick<NodeDetail["servers"][number], "state">): boolean =>
  state === "down" || state === "starting";

type Action = "Start" | "Stop" | "Rejuvenate" | "Isolate";

export function ServerActions({ server, size }: { server: NodeDetail["servers"][number]; size: "sm" | "md" }) {
  const { name, component, stopped = false } = server;
  const mayStop = usePermission("server.end");
  const mayRenew = usePermission("server.renew");
  const mayIsolate = usePermission("server.isolate");
  const button = (each: Action) => (
    <DialogButton
      size={size}
      look={each === "Stop" ? "danger" : "secondary"}
      aria-label={`${each} ${name}`}
      dialog={(close) => <ActionDialog action={each} server={name} onClose={close} />}
    >
      {each}…
    </DialogButton>
  );
  return (
    <span className="flex flex-wrap justify-end gap-2">
      {isFailing(server) && <ReplaceButton server={name} size={size} />}
      {mayRenew && !stopped && button("Rejuvenate")}
      {mayIsolate && !stopped && isolable.includes(component) && button("Isolate")}
      {mayStop && button(stopped ? "Start" : "Stop")}
    </span>
  );
}

interface DialogProps {
  server: string;
  onClose: () => void;
}

function ActionDialog({ action, ...dialog }: DialogProps & { action: Action }) {
  if (action === "Start") return <StartDialog {...dialog} />;
  if (action === "Stop") return <StopDialog {...dialog} />;
  if (action === "Isolate") return <IsolateDialog {...dialog} />;
  return <RenewDialog servers={[dialog.server]} onClose={dialog.onClose} />;
}

function StopDialog({ server, onClose }: DialogProps) {
  const trpc = useTRPC();
  const form = useForm({ force: false, reason: "" });
  const { force } = form.values;
  const stop = useMutation(trpc.servers.end.mutationOptions(useRefresh(trpc.cluster.pathKey(), onClose)));
  return (
    <FormDialog
      title={`Stop ${server}`}
      description="The server keeps its data and stays stopped, also across cluster restarts, until you start it. Its group tolerates one fault fewer meanwhile."
      action="Stop"
      look="danger"
      form={form}
      onSend={(values) => stop.mutateAsync({ server, ...values })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt server stop ${server}${force ? " --force" : ""}`} />}
    >
      <ReasonField form={form} />
      <ForceField error={stop.error} form={form} />
    </FormDialog>
  );
}

function StartDialog({ server, onClose }: DialogProps) {
  const trpc = useTRPC();
  const start = useMutation(trpc.servers.start.mutationOptions(useRefresh(trpc.cluster.pathKey(), onClose)));
  return (
    <ReasonDialog
      title={`Start ${server}`}
      description="The server starts with the data it kept and catches up with the others."
      action="Start"
      onSend={(reason) => start.mutateAsync({ server, reason })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt server start ${server}`} />}
    />
  );
}
