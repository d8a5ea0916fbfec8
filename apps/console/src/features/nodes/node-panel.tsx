"use client";
/** One node: its state, its servers and their actions, charts, events and the agent's log. */
import { useQuery } from "@tanstack/react-query";
import { AsOf, useStale } from "@/live/as-of";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { NodeDetail } from "@/live/types";
import { inert } from "@/text/inert";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Facts } from "@/ui/facts";
import { CommandLine } from "@/ui/hash";
import { ParentLink } from "@/ui/link";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Ago, Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { Health } from "../health/health";
import { MaintenanceDialog } from "../maintenance/maintenance-dialog";
import { rolesText, useNodeList } from "../placement/node-list";
import { EventsAbout } from "../shell/events-about";
import { usePermission } from "../shell/use-permission";
import { HeartbeatBar } from "./heartbeat-bar";
import { LogTail } from "./log-tail";
import { RenewDialog } from "./renew-dialog";
import { ServerActions } from "./server-actions";
import { ServersTable } from "./servers-table";
import { InMaintenance, NextRejuvenation, Suspected, Why } from "./state-notes";
import { NodeState, resources, UsageBar } from "./usage";
import { versionText } from "./versions";

export function NodePanel({ name }: { name: string }) {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.cluster.nodes.queryOptions(), refetchInterval: beatMs });
  const node = data?.find((each) => each.name === name);
  return (
    <>
      <PageHeader
        title={inert(name)}
        above={<ParentLink href="/nodes">Nodes</ParentLink>}
        actions={node && <NodeActions node={node} />}
      />
      {node ? (
        <Node node={node} />
      ) : data ? (
        <Empty title="There is no node with this name" />
      ) : (
        <Unavailable error={error} what="the node" />
      )}
    </>
  );
}

function Node({ node }: { node: NodeDetail }) {
  const { name, cause, lastHeartbeatAt } = node;
  const stale = useStale(node.asOf);
  const record = useNodeList()?.nodes.find((each) => each.name === name);
  const ages = useQuery({ ...useTRPC().servers.ages.queryOptions(), refetchInterval: beatMs }).data;
  const age = ages?.find((each) => each.name === name);
  const status = (
    <>
      <NodeState node={node} stale={stale} />
      <Why cause={stale ? undefined : cause} />
      <InMaintenance node={name} />
      <Suspected node={name} />
    </>
  );
  return (
    <div className="flex flex-col gap-6">
      <Section id="status" title="Status" aside={<AsOf iso={node.asOf} />}>
        <Facts
          wide
          facts={[
            ["State", status],
            ["Since", <Time key="since" iso={node.since} />],
            [
              "Heartbeats",
              <span key="beats" className="flex overflow-hidden">
                <HeartbeatBar node={name} beats={node.heartbeats} />
              </span>,
            ],
            ["Last heartbeat", lastHeartbeatAt === null ? "never" : <Ago key="beat" iso={lastHeartbeatAt} />],
            ...resources.map(
              (each) => [each.title, <UsageBar key={each.name} usage={node.usage[each.name]} stale={stale} />] as const,
            ),
            ["Address", node.address],
            ...(record
              ? ([
                  ["Allowed roles", rolesText(record.roles)],
                  ["Failure domain", record.domain],
                ] as const)
              : []),
            ["Redoubt version", versionText(node)],
            ["Agent process", node.pid ?? "none"],
            ["Next rejuvenation", age && <NextRejuvenation key="due" age={age} />],
          ]}
        />
      </Section>
      <Section id="servers" title="Servers" aside={`${node.slotsUsed} of ${node.slots} slots used`}>
        {node.servers.length === 0 ? (
          <Empty title="No servers on this node" />
        ) : (
          <ServersTable
            nodes={[node]}
            stale={stale}
            actionsOf={(server) => <ServerActions server={server} size="sm" />}
          />
        )}
      </Section>
      <Health only={{ name, component: "node-agent" }} />
      <EventsAbout kind="node" name={name} />
      <LogTail name={name} title="Agent log" />
      <div className="max-w-md">
        <CommandLine command={`npx redoubt server log ${name}`} />
      </div>
    </div>
  );
}

function NodeActions({ node: { name, servers } }: { node: NodeDetail }) {
  const mayRenew = usePermission("server.renew");
  const mayPlan = usePermission("alert.silence");
  const running = servers.filter(({ stopped }) => !stopped).map((server) => server.name);
  return (
    <>
      {mayPlan && (
        <DialogButton dialog={(close) => <MaintenanceDialog node={name} onClose={close} />}>
          Schedule maintenance…
        </DialogButton>
      )}
      {mayRenew && (
        <DialogButton dialog={(close) => <RenewDialog servers={[name, ...running]} onClose={close} />}>
          Rejuvenate node…
        </DialogButton>
      )}
    </>
  );
}
