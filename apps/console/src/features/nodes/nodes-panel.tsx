"use client";
import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { AsOf, useStale } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { NodeDetail } from "@/live/types";
import { Button } from "@/ui/button";
import { CommandLine } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { PageHeader, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { Detectors } from "../detectors/detectors";
import { Health } from "../health/health";
import { Maintenance } from "../maintenance/maintenance";
import { FailureDomains } from "../placement/failure-domains";
import { Invitations } from "../placement/invitations";
import { MoveProgress } from "../placement/move-progress";
import {
  NodeButtons,
  type NodeChange,
  NodeChangeDialog,
  type OpenChange,
  RevokedNodes,
} from "../placement/node-changes";
import { rolesText, useNodeList } from "../placement/node-list";
import { usePermission } from "../shell/use-permission";
import { Confinement } from "./confinement";
import { Convictions } from "./convictions";
import { Drills } from "./drills";
import { HeartbeatBar } from "./heartbeat-bar";
import { Isolation } from "./isolation";
import { nodeStateTones } from "./node-tones";
import { orderByTrouble, troublesOf } from "./order";
import { Rejuvenation } from "./rejuvenation";
import { Resources } from "./resources";
import { SeparationBanner } from "./separation-banner";
import { ServersTable } from "./servers-table";
import { InMaintenance, Suspected, Why } from "./state-notes";
import { MixedVersions, versionText } from "./versions";

const neverAsked = "1970-01-01T00:00:00.000Z";

export function NodesPanel() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.cluster.nodes.queryOptions(), refetchInterval: beatMs });
  const asOf = data?.[0]?.asOf;
  const stale = useStale(asOf ?? neverAsked);
  const [change, setChange] = useState<NodeChange | null>(null);
  const list = useNodeList();
  const mayManage = usePermission("node.manage") && !list?.inKubernetes;
  // On a single machine, moving a server gains nothing.
  const hasHosts = Boolean(list?.joinAddress);
  const open = mayManage && hasHosts ? setChange : undefined;
  return (
    <>
      <PageHeader
        title="Nodes"
        sentence="Each node runs an agent that starts, monitors and restarts its servers. Unhealthy nodes are listed first."
        actions={
          <>
            <span className="text-ink-faint text-xs">{asOf !== undefined && <AsOf iso={asOf} />}</span>
            {open && <Button onClick={() => open({ kind: "move" })}>Rebalance…</Button>}
            {mayManage && (
              <Button look="primary" onClick={() => setChange({ kind: "invite" })}>
                Add node…
              </Button>
            )}
          </>
        }
      />
      {data === undefined ? (
        <Unavailable error={error} what="the nodes" />
      ) : (
        <>
          <SeparationBanner nodes={data} />
          <MixedVersions nodes={data} />
          <RevokedNodes open={open} />
          <NodesTable nodes={orderByTrouble(data)} stale={stale} open={open} />
          <Legend />
          <MoveProgress className="mt-6" />
          <Invitations className="mt-6" />
          <FailureDomains className="mt-6" />
          <Section id="servers" title="Servers" className="mt-6">
            <ServersTable nodes={orderByTrouble(data)} stale={stale} />
          </Section>
          <Resources className="mt-6" />
          <Health className="mt-6" />
          <Rejuvenation />
          <Convictions className="mt-6" />
          <Isolation className="mt-6" />
          <Drills className="mt-6" />
          <Detectors className="mt-6" />
          <Maintenance className="mt-6" />
          <Section id="confinement" title="Application sandbox" className="mt-6">
            <Confinement nodes={data} />
          </Section>
        </>
      )}
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt status" />
      </div>
      {change && <NodeChangeDialog change={change} onChange={setChange} />}
    </>
  );
}

interface Shown {
  nodes: readonly NodeDetail[];
  stale: boolean;
  open: OpenChange;
}

function NodesTable({ nodes, stale, open }: Shown) {
  const records = new Map(useNodeList()?.nodes.map((record) => [record.name, record]));
  return (
    <Table label="Nodes" stacks>
      <Head
        titles={[
          "Node",
          "State",
          "Heartbeats",
          "Last heartbeat",
          "Address",
          "Roles",
          "Domain",
          "Version",
          { figures: "Agent process" },
          { figures: "Slots used" },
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
                <Status tone={stale ? "idle" : nodeStateTones[node.state]}>{stale ? "stale" : node.state}</Status>
                {/* Of a node that is down, the states of its servers add nothing. */}
                {(node.state === "up" ? troublesOf([node]) : [node.cause]).map((trouble) => (
                  <Why key={trouble} cause={trouble} />
                ))}
                {record?.state === "leaving" && <Why cause="being removed" />}
                <InMaintenance node={node.name} />
                <Suspected node={node.name} />
              </Cell>
              <Cell data-label="Heartbeats">
                <HeartbeatBar node={node.name} beats={node.heartbeats} />
              </Cell>
              <Cell data-label="Last heartbeat">
                {node.lastHeartbeatAt === null ? "never" : <Ago iso={node.lastHeartbeatAt} />}
              </Cell>
              <Cell data-label="Address" className="font-mono text-xs">
                {node.address}
              </Cell>
              <Cell data-label="Roles">{record && rolesText(record.roles)}</Cell>
              <Cell data-label="Domain">{record?.domain}</Cell>
              <Cell data-label="Version" className="whitespace-nowrap">
                {versionText(node)}
              </Cell>
              <Cell data-label="Agent process" numeric>
                {node.pid ?? "none"}
              </Cell>
              <Cell data-label="Slots used" numeric>
                {node.slotsUsed} of {node.slots}
              </Cell>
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

function Legend() {
  return (
    <p className="mt-1.5 flex flex-wrap gap-x-4 text-ink-faint text-xs">
      <Status tone="good">all heartbeats received</Status>
      <Status tone="warn">some missed</Status>
      <Status tone="bad">most missed</Status>
      <Status tone="idle">no data</Status>
      <span>Oldest on the left; bar height is the share received.</span>
    </p>
  );
}
