"use client";
/** Previews the replacement of a server that is down, and starts exactly the move that it shows. */
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { DialogButton } from "@/ui/forms/dialog-host";
import { afterPreview } from "@/ui/forms/form";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { ForceMove, MovePlan, obstacleOf, usePlan } from "./move-dialog";
import { useNodesRefresh } from "./node-list";

export function ReplaceButton({ server, size }: { server: string; size: "sm" | "md" }) {
  if (!usePermission("node.manage")) return null;
  return (
    <DialogButton
      size={size}
      aria-label={`Replace ${server}`}
      dialog={(close) => <ReplaceDialog server={server} onClose={close} />}
    >
      Replace…
    </DialogButton>
  );
}

function ReplaceDialog({ server, onClose }: { server: string; onClose: () => void }) {
  const trpc = useTRPC();
  const form = useForm({ force: false });
  const { force } = form.values;
  const plan = usePlan({ server, force });
  const { data: preview, error } = plan;
  const replace = useMutation(trpc.nodes.replaceServer.mutationOptions({ ...useNodesRefresh(), onSuccess: onClose }));
  return (
    <FormDialog
      title={`Replace ${server}`}
      description="A new server starts under the same name and takes its place in the group. The page Nodes shows the progress."
      action="Replace"
      look="danger"
      {...afterPreview(plan, obstacleOf(preview))}
      form={form}
      onSend={() => replace.mutateAsync({ server, force, previewId: preview?.previewId })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt server replace ${server}${force ? " --force" : ""}`} />}
    >
      {preview === undefined ? <Unavailable error={error} what="the plan" /> : <MovePlan preview={preview} />}
      {(force || preview?.needsForce) && <ForceMove {...form.field("force")} />}
    </FormDialog>
  );
}
