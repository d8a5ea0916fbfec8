"use client";
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { ApiToken } from "@/live/types";
import { inert } from "@/text/inert";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Empty, Section } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Ago } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { CreateTokenDialog, RevokeTokenDialog } from "./token-dialogs";

const tones = { active: "good", expired: "warn", revoked: "idle" } as const;

export function Tokens() {
  const mayManage = usePermission("token.manage");
  const { data, error } = useQuery({ ...useTRPC().tokens.list.queryOptions(), refetchInterval: beatMs });

  return (
    <Section
      id="tokens"
      title="API tokens"
      aside={
        mayManage && (
          <DialogButton size="sm" action="token" dialog={(close) => <CreateTokenDialog onClose={close} />}>
            Create token…
          </DialogButton>
        )
      }
    >
      {data === undefined ? (
        <Unavailable error={error} what="the tokens" />
      ) : data.length === 0 ? (
        <Empty title="No API tokens">A token lets a script or a monitor use the administration API with a role.</Empty>
      ) : (
        <TokensTable tokens={data} mayRevoke={mayManage} />
      )}
    </Section>
  );
}

/** With the year, because tokens can live that long. */
const Day = ({ iso }: { iso: string }) => (
  <time dateTime={iso} title={iso} className="whitespace-nowrap">
    {iso.slice(0, 10)}
  </time>
);

function TokensTable({ tokens, mayRevoke }: { tokens: readonly ApiToken[]; mayRevoke: boolean }) {
  const activeFirst = tokens.toSorted(
    (one, other) => Number(other.state === "active") - Number(one.state === "active"),
  );
  return (
    <Table label="API tokens" stacks>
      <Head
        titles={["Token", "State", "Role", "Last used", "Expires", "Created", "Created by", { unseen: "Actions" }]}
      />
      <tbody>
        {activeFirst.map(({ name, state, role, lastUsedAt, expiresAt, createdAt, createdBy }) => (
          <Row key={name}>
            <RowHeader className="break-all">{name}</RowHeader>
            <Cell>
              <Status tone={tones[state]}>{state}</Status>
            </Cell>
            <Cell data-label="Role">{role}</Cell>
            <Cell data-label="Last used">{lastUsedAt === null ? "never used" : <Ago iso={lastUsedAt} />}</Cell>
            <Cell data-label="Expires">{expiresAt === null ? "never" : <Day iso={expiresAt} />}</Cell>
            <Cell data-label="Created">
              <Day iso={createdAt} />
            </Cell>
            <Cell data-label="Created by">{inert(createdBy)}</Cell>
            <Cell className="text-right">
              {mayRevoke && state === "active" && (
                <DialogButton
                  size="sm"
                  look="danger"
                  aria-label={`Revoke ${name}`}
                  dialog={(close) => <RevokeTokenDialog name={name} onClose={close} />}
                >
                  Revoke…
                </DialogButton>
              )}
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
