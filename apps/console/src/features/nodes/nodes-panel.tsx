"use client";
import { useQuery } from "@tanstack/react-query";
import { AsOf, useStale } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { NodeDetail } from "@/live/types";
import { Button } from "@/ui/button";
import { DialogButton, useDialog } from "@/ui/forms/dialog-host";
import { CommandLine } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { PageHeader } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Unavailable } from "@/ui/unavailable";
import { Health } from "../health/health";
import { Troubles } from "../health/troubles";
import { Maintenance } from "../maintenance/maintenance";
import { Internals } from "../masters/internals";
import { InviteDialog } from "../placement/invite-dialog";
import { Invitations } from "../placement/invitations";
import { MoveProgress } from "../placement/move-progress";
import {
  NodeButtons,
  type NodeChange,
  NodeChangeDialog,
  type OpenChange,
  RevokedNodes,
} from "../placement/node-changes";
import { nodeRoles, rolesText, useNodeList } from "../placement/node-list";
import { usePermission } from "../shell/use-permission";
import { orderByTrouble, troublesOf } from "./order";
import { Resources } from "./resources";
import { SeparationBanner } from "./separation-banner";
import { Servers } from "./servers";
import { InMaintenance, Suspected, Why } from "./state-notes";
import { NodeState, resources, UsageBar } from "./usage";
import { MixedVersions, versionText } from "./versions";

const neverAsked = "1970-01-01T00:00:00.000Z";

export function NodesPanel() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.cluster.nodes.queryOptions(), refetchInterval: beatMs });
  const asOf = data?.[0]?.asOf;
  const stale = useStale(asOf ?? neverAsked);
  const openDialog = useDialog();
  const show = (change: NodeChange): void =>
    openDialog((close) => <NodeChangeDialog change={change} onChange={(next) => (next ? show(next) : close())} />);
  const list = useNodeList();
  const mayManage = usePermission("node.manage") && !list?.inKubernetes;
  // On a single machine, moving a server gains nothing.
  const hasHosts = Boolean(list?.joinAddress);
  const open = mayManage && hasHosts ? show : undefined;
  return (
    <>
      <PageHeader
        title="Nodes"
        sentence="Each node's agent runs some of the servers. Nodes on one host share its CPU and memory."
        actions={
          <>
            <span className="text-ink-faint text-xs">{asOf !== undefined && <AsOf iso={asOf} />}</span>
            {open && <Button onClick={() => open({ kind: "move" })}>Rebalance…</Button>}
            {mayManage && (
              <DialogButton look="primary" action="node" dialog={(close) => <InviteDialog onClose={close} />}>
                Add node…
              </DialogButton>
            )}
          </>
        }
      />
      <Troubles className="mb-4" />
      {data === undefined ? (
        <Unavailable error={error} what="the nodes" />
      ) : (
        <>
          <SeparationBanner nodes={data} />
          <MixedVersions nodes={data} />
          <RevokedNodes open={open} />
          <NodesTable nodes={orderByTrouble(data)} stale={stale} open={open} />
          <MoveProgress className="mt-6" />
          <Invitations className="mt-6" />
          <Servers nodes={data} stale={stale} className="mt-6" />
          <Internals className="mt-4" />
          <Health className="mt-6" />
          <Resources className="mt-6" />
          <Maintenance className="mt-6" />
        </>
      )}
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt status" />
      </div>
    </>
  );
}

interface Shown {
  nodes: readonly NodeDetail[];
  stale: boolean;
  open: OpenChange;
}

const runningRoles = ({ servers }: NodeDetail): string =>
  nodeRoles.flatMap(({ role, word }) => (servers.some(({ component }) => component === role) ? [word] : [])).join(", ");

function NodesTable({ nodes, stale, open }: Shown) {
  const records = new Map(useNodeList()?.nodes.map((record) => [record.name, record]));
  const isMixed = new Set(nodes.map(({ version }) => version)).size > 1;
  return (
    <Table label="Nodes" stacks>
      <Head
        titles={[
          "Node",
          "State",
          "CPU",
          "Memory",
          "Disk",
          "Roles",
          "Address",
          "Domain",
          isMixed && "Version",
          open !== undefined && { unseen: "Actions" },
        ]}
      />
      <tbody>
        {nodes.map((node) => {
          const record = records.get(node.name);
          return (
            <Row key={node.name}>
              <RowHeader className="whitespace-nowrap">
                <NameLink href={`/nodes/${node.name}`}>{node.name}</NameLink>
              </RowHeader>
              <Cell>
                <NodeState node={node} stale={stale} />
                {/* Of a node that is down, the states of its servers add nothing. */}
                {(node.state === "up" ? troublesOf([node]) : [node.cause]).map((trouble) => (
                  <Why key={trouble} cause={trouble} />
                ))}
                {record?.state === "leaving" && <Why cause="being removed" />}
                <InMaintenance node={node.name} />
                <Suspected node={node.name} />
              </Cell>
              {resources.map(({ name, title }) => (
                <Cell key={name} data-label={title}>
                  <UsageBar usage={node.usage[name]} stale={stale} />
                </Cell>
              ))}
              <Cell data-label="Roles">
                {runningRoles(node) || "none"}
                {record && rolesText(record.roles) !== "all" && <Why cause={`allowed: ${rolesText(record.roles)}`} />}
              </Cell>
              <Cell data-label="Address" className="font-mono text-xs">
                {node.address}
              </Cell>
              <Cell data-label="Domain">{record?.domain}</Cell>
              {isMixed && <Cell data-label="Version">{versionText(node)}</Cell>}
              {open && (
                <Cell className="text-right">
                  {record?.state === "active" && (
                    <NodeButtons node={record} isLost={node.state === "down"} open={open} />
                  )}
                </Cell>
              )}
            </Row>
          );
        })}
      </tbody>
    </Table>
  );
}
