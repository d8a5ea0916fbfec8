"use client";
/** Previews the removal of a node, or a rebalancing, and starts exactly the moves that it shows. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { Banner } from "@/ui/banner";
import { CheckField, type CheckFieldProps, SelectField } from "@/ui/field";
import { afterPreview } from "@/ui/forms/form";
import { FormDialog } from "@/ui/forms/form-dialog";
import { useForm } from "@/ui/forms/use-form";
import { CommandLine } from "@/ui/hash";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Unavailable } from "@/ui/unavailable";
import { useNodeList, useNodesRefresh } from "./node-list";

type Preview = Answers["nodes"]["plan"];

export interface MoveDialogProps {
  /** The node to remove; absent: rebalance. */
  name?: string | undefined;
  /** The node that is chosen at first to take its servers. */
  target?: string | undefined;
  onClose: () => void;
}

/** A plan that can be started holds still. One that is blocked is made again, because the cause may pass. */
export const usePlan = (input: { name?: string; server?: string; to?: string; force: boolean }) =>
  useQuery({
    ...useTRPC().nodes.plan.queryOptions(input),
    gcTime: 0,
    refetchOnWindowFocus: false,
    refetchInterval: ({ state }) => (state.data?.blockers.length === 0 ? false : beatMs),
  });

export const obstacleOf = (preview: Preview | undefined) => Boolean(preview?.blockers.length) && "The plan is blocked.";

export function MoveDialog({ name, target, onClose }: MoveDialogProps) {
  const trpc = useTRPC();
  const others = useNodeList()?.nodes.filter((node) => node.name !== name) ?? [];
  const form = useForm({ to: target ?? "", force: false });
  const [to, force] = [form.values.to || undefined, form.values.force];
  const plan = usePlan({ name, to, force });
  const { data: preview, error } = plan;
  const options = { ...useNodesRefresh(), onSuccess: onClose };
  const remove = useMutation(trpc.nodes.remove.mutationOptions(options));
  const rebalance = useMutation(trpc.nodes.rebalance.mutationOptions(options));
  const confirmed = { force, previewId: preview?.previewId };
  const command = name === undefined ? "rebalance" : `remove ${name}${to === undefined ? "" : ` --to ${to}`}`;
  return (
    <FormDialog
      title={name === undefined ? "Rebalance the servers" : `Remove ${name}`}
      description={
        name === undefined
          ? "Each group is spread over the failure domains. Servers move one at a time, and clients are served meanwhile."
          : "Its servers move to other nodes, and the node is revoked. To return, the host must join again with an empty folder."
      }
      action={name === undefined ? "Rebalance" : "Remove node"}
      look={name === undefined ? "primary" : "danger"}
      {...afterPreview(
        plan,
        obstacleOf(preview) || (name === undefined && preview?.moves.length === 0 && "There is nothing to do."),
      )}
      form={form}
      onSend={() =>
        name === undefined ? rebalance.mutateAsync(confirmed) : remove.mutateAsync({ name, to, ...confirmed })
      }
      onClose={onClose}
      after={<CommandLine command={`npx redoubt node ${command}${force ? " --force" : ""}`} />}
    >
      {name !== undefined && (
        <SelectField
          label="Move its servers to"
          options={[
            { value: "", label: "The best node for each" },
            ...others.map((node) => ({ value: node.name, label: node.name })),
          ]}
          {...form.field("to")}
        />
      )}
      {preview === undefined ? <Unavailable error={error} what="the plan" /> : <MovePlan preview={preview} />}
      {(force || preview?.needsForce) && <ForceMove {...form.field("force")} />}
    </FormDialog>
  );
}

export function ForceMove(field: Omit<CheckFieldProps, "label">) {
  return (
    <CheckField
      label="Force"
      hint="Start a regulator with empty request logs. The application's data is not affected."
      {...field}
    />
  );
}

export function MovePlan({ preview: { moves, blockers, warnings } }: { preview: Preview }) {
  return (
    <div className="flex flex-col gap-3">
      {blockers.map(({ sentence, remedy }) => (
        <Banner key={sentence} tone="bad" title={sentence}>
          {remedy}
        </Banner>
      ))}
      {moves.length > 0 && (
        <Table label="Planned moves" stacks>
          <Head titles={["Server", "From", "To"]} />
          <tbody>
            {moves.map(({ server, from, to }) => (
              <Row key={server}>
                <RowHeader>{server}</RowHeader>
                <Cell data-label="From">{from}</Cell>
                <Cell data-label="To">{to}</Cell>
              </Row>
            ))}
          </tbody>
        </Table>
      )}
      {moves.length === 0 && blockers.length === 0 && <p>No server needs to move.</p>}
      {blockers.length === 0 &&
        warnings.map((warning) => (
          <Status key={warning} tone="warn" wrap>
            {warning}
          </Status>
        ))}
    </div>
  );
}
