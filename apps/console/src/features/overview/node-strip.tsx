"use client";
/** The nodes and their utilisation, unhealthy ones first. */
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { orderByTrouble, type ShownNode } from "@/features/nodes/order";
import { NodeState } from "@/features/nodes/usage";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import { classes } from "@/ui/classes";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";

export function NodeStrip({ nodes, stale }: { nodes: readonly ShownNode[]; stale: boolean }) {
  const { data } = useQuery({ ...useTRPC().cluster.nodes.queryOptions(), refetchInterval: beatMs });
  return (
    <Table label="Nodes">
      <Head titles={["Node", "State", "Slots used"]} />
      <tbody>
        {orderByTrouble(nodes).map((node) => (
          <Row key={node.name}>
            <RowHeader>
              <Link href={`/nodes/${node.name}`} className="underline-offset-2 hover:underline">
                {node.name}
              </Link>
            </RowHeader>
            <Cell>
              <NodeState state={node.state} usage={data?.find(({ name }) => name === node.name)?.usage} stale={stale} />
            </Cell>
            <Cell>
              <span className="flex items-center gap-2">
                <SlotBar used={node.servers.length} slots={node.slots} />
                <span className="whitespace-nowrap">
                  {node.servers.length} of {node.slots}
                </span>
              </span>
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function SlotBar({ used, slots }: { used: number; slots: number }) {
  return (
    <span aria-hidden className="inline-flex gap-[2px]">
      {Array.from({ length: slots }, (_, index) => `slot-${index}`).map((slot, index) => (
        <span key={slot} className={classes("h-2.5 w-2 rounded-[1.5px]", index < used ? "bg-ink-faint" : "bg-line")} />
      ))}
    </span>
  );
}
