"use client";
import type { NodeDetail } from "@/live/types";
import { formatRole, titleOf } from "@/text/format";
import { NameLink } from "@/ui/link";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { serverStateTones } from "./node-tones";
import { ServerActions } from "./server-actions";
import { Why } from "./state-notes";

export interface ServersTableProps {
  nodes: readonly NodeDetail[];
  stale: boolean;
  /** On a node's page: actions instead of the node's name. */
  ofOneNode?: boolean;
}

export function ServersTable({ nodes, stale, ofOneNode = false }: ServersTableProps) {
  const rows = nodes.flatMap((node) => node.servers.map((server) => ({ ...server, node: node.name })));
  const troubledFirst = rows.toSorted((one, other) => Number(one.state === "up") - Number(other.state === "up"));
  return (
    <Table label="Servers" stacks>
      <Head
        titles={[
          "Server",
          "State",
          "Role",
          !ofOneNode && "Node",
          "Also hosts",
          "Since",
          { figures: "Process" },
          ofOneNode && { unseen: "Actions" },
        ]}
      />
      <tbody>
        {troubledFirst.map((server) => (
          <Row key={server.name}>
            <RowHeader className="whitespace-nowrap">
              <NameLink href={`/servers/${server.name}`}>{server.name}</NameLink>
            </RowHeader>
            <Cell>
              <Status tone={stale ? "idle" : serverStateTones[server.state]}>{stale ? "stale" : server.state}</Status>
              <Why cause={server.cause ?? (server.unready && `not ready to take over: ${server.unready}`)} />
            </Cell>
            <Cell className="whitespace-nowrap">{formatRole(server.role)}</Cell>
            {!ofOneNode && (
              <Cell data-label="on" className="whitespace-nowrap">
                <NameLink href={`/nodes/${server.node}`}>{server.node}</NameLink>
              </Cell>
            )}
            <Cell data-label="Also hosts" className="text-ink-soft">
              {(server.hosts ?? []).map(titleOf).join(", ")}
            </Cell>
            <Cell data-label="Since">
              <Time iso={server.since} />
            </Cell>
            <Cell data-label="Process" numeric>
              {server.pid ?? "none"}
            </Cell>
            {ofOneNode && (
              <Cell>
                <ServerActions server={server} size="sm" />
              </Cell>
            )}
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
