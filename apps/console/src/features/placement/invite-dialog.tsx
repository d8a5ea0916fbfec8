"use client";
/** Invites a host, shows its token once, and follows its join. */
import { shellWord } from "@redoubt/shared";
import { useMutation } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { CheckField, TextField } from "@/ui/field";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine, CopyButton } from "@/ui/hash";
import { Time } from "@/ui/time";
import { defaultRoles, type ListedNode, nodeRoles, roleWords, useNodeList, useNodesRefresh } from "./node-list";

export type LostNode = Pick<ListedNode, "name" | "roles" | "domain" | "slots">;

export interface InviteDialogProps {
  /** The node whose place the new host takes. */
  replaces?: LostNode | undefined;
  /** Offered once the host has joined, unless the manager has placed the lost node's servers by itself. */
  onContinue?: ((joined: string) => void) | undefined;
  onClose: () => void;
}

export function InviteDialog({ replaces, onContinue, onClose }: InviteDialogProps) {
  const invite = useMutation(useTRPC().nodes.invite.mutationOptions(useNodesRefresh()));
  const list = useNodeList();
  const form = useForm({
    name: "",
    domain: replaces && ![replaces.name, "local"].includes(replaces.domain) ? replaces.domain : "",
    roles: [...(replaces?.roles ?? defaultRoles)],
  });
  const { roles } = form.values;
  const title = replaces ? `Replace ${replaces.name}` : "Add a node";
  if (invite.data)
    return (
      <Joining title={title} invited={invite.data} replaces={replaces} onContinue={onContinue} onClose={onClose} />
    );
  if (list?.joinAddress === null) return <NoAddress onClose={onClose} />;
  const [name, domain] = [form.values.name.trim(), form.values.domain.trim()];
  const flags = `--roles ${roleWords(roles).join(",") || "ROLES"}${domain && ` --domain ${shellWord(domain)}`}`;
  return (
    <FormDialog
      title={title}
      description={
        replaces
          ? "First a new host joins. You then review the move of the lost host's servers."
          : "You get a token with which one host can join within 15 minutes."
      }
      action="Create token"
      form={form}
      onSend={() => invite.mutateAsync({ name, roles, domain: domain || undefined, slots: replaces?.slots })}
      onClose={onClose}
      after={<CommandLine command={`npx redoubt node invite ${name === "" ? "NAME" : shellWord(name)} ${flags}`} />}
    >
      <TextField
        label="Name"
        hint="Of the new node: lower-case letters, digits and hyphens. An open invitation for this name is replaced."
        autoComplete="off"
        {...form.field("name", { required: true })}
      />
      <fieldset>
        <legend className="mb-2 font-medium text-ink-soft text-xs">Roles</legend>
        <div className="grid gap-3 sm:grid-cols-2">
          {nodeRoles.map(({ role, word, hint }) => (
            <CheckField key={role} label={word} hint={hint} value={role} {...form.register("roles")} />
          ))}
        </div>
        {form.formState.errors.roles && (
          <Banner tone="bad" title={form.formState.errors.roles.message} className="mt-3" urgent />
        )}
      </fieldset>
      <TextField
        label="Failure domain"
        hint="Hosts that can fail together, such as those of one rack, share a domain. Empty: a domain of its own."
        {...form.field("domain")}
        autoComplete="off"
      />
    </FormDialog>
  );
}

function NoAddress({ onClose }: { onClose: () => void }) {
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title="Add a node"
      description="Other hosts cannot reach this cluster yet. Restart it with the address at which they reach this machine."
    >
      <div className="flex flex-col gap-2">
        <CommandLine command="npx redoubt down" />
        <CommandLine command="npx redoubt up --address THIS_HOST --detach" />
      </div>
    </Dialog>
  );
}

function Copyable({ label, text }: { label: string; text: string }) {
  return (
    <div className="mt-1 flex items-center gap-2 rounded-md border border-line bg-sunken py-1.5 pr-1.5 pl-3">
      <output aria-label={label} className="min-w-0 flex-1 select-all font-mono text-xs [overflow-wrap:anywhere]">
        {text}
      </output>
      <CopyButton text={text} label={`Copy ${label.toLowerCase()}`} />
    </div>
  );
}

interface JoiningProps extends InviteDialogProps {
  title: string;
  invited: Answers["nodes"]["invite"];
}

function Joining({ title, invited, replaces, onContinue, onClose }: JoiningProps) {
  const { name, token, command, expiresAt } = invited;
  const list = useNodeList();
  const node = list?.nodes.find((each) => each.name === name);
  const hasJoined = node?.status === "up";
  const isLeft = [...(list?.nodes ?? []), ...(list?.revoked ?? [])].some((each) => each.name === replaces?.name);
  const mayContinue = onContinue !== undefined && isLeft && name !== replaces?.name;
  return (
    <Dialog
      open
      onOpenChange={(open) => !open && onClose()}
      title={title}
      description="Copy the token now. It cannot be shown again."
    >
      <div className="flex flex-col gap-4">
        <div>
          1. Save this token in a file on the new host.
          <Copyable label="Join token" text={token} />
        </div>
        <div>
          2. Run this there, with the file's name and the host's own address.
          <Copyable label="Join command" text={`npx ${command}`} />
        </div>
        {hasJoined ? (
          <Banner tone="good" title={`${name} has joined from ${node.address}.`}>
            {replaces ? undefined : "Use Rebalance to move running servers to it."}
          </Banner>
        ) : (
          <Banner tone="idle" title={node ? `Waiting for the agent of ${name}.` : `Waiting for ${name} to join.`}>
            The token expires at <Time iso={expiresAt} />.
          </Banner>
        )}
        <div className="flex justify-between gap-3">
          <Button onClick={onClose}>Close</Button>
          {mayContinue && (
            <Button
              look="primary"
              disabledReason={!hasJoined && `${name} has not joined yet.`}
              onClick={() => onContinue(name)}
            >
              Review the move…
            </Button>
          )}
        </div>
      </div>
    </Dialog>
  );
}
