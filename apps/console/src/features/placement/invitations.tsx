"use client";
import { useMutation } from "@tanstack/react-query";
import { problemOf } from "@/live/problem";
import { useTRPC } from "@/live/trpc";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ConfirmButton } from "@/ui/forms/confirm";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";
import { rolesText, useNodeList, useNodesRefresh } from "./node-list";

export function Invitations({ className }: { className: string }) {
  const mayManage = usePermission("node.manage");
  const invitations = useNodeList()?.invitations ?? [];
  const withdraw = useMutation(useTRPC().nodes.revoke.mutationOptions(useNodesRefresh()));
  if (invitations.length === 0) return null;
  return (
    <Section id="invitations" title="Open invitations" className={className}>
      <Table label="Open invitations" stacks>
        <Head titles={["Node", "Roles", "Domain", "Expires", "Invited by", { unseen: "Actions" }]} />
        <tbody>
          {invitations.map(({ name, roles, domain, expiresAt, invitedBy }) => (
            <Row key={name}>
              <RowHeader>{name}</RowHeader>
              <Cell data-label="Roles">{rolesText(roles)}</Cell>
              <Cell data-label="Domain">{domain}</Cell>
              <Cell data-label="Expires">
                <Time iso={expiresAt} />
              </Cell>
              <Cell data-label="Invited by">{inert(invitedBy)}</Cell>
              <Cell className="text-right">
                {mayManage && (
                  <ConfirmButton
                    size="sm"
                    aria-label={`Withdraw the invitation of ${name}`}
                    disabled={withdraw.isPending}
                    question={`Withdraw the invitation of ${name}?`}
                    consequence="Its token stops working."
                    action="Withdraw"
                    onConfirm={() => withdraw.mutate({ name })}
                  >
                    Withdraw
                  </ConfirmButton>
                )}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
      {withdraw.error !== null && (
        <Banner tone="bad" title={problemOf(withdraw.error).sentence} className="mt-2" urgent />
      )}
    </Section>
  );
}
