"use client";
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { useQueryState } from "nuqs";
import { useTRPC } from "@/live/trpc";
import type { ClientAccount } from "@/live/types";
import { formatCount } from "@/text/format";
import { inert } from "@/text/inert";
import { buttonClasses } from "@/ui/button";
import { DialogButton } from "@/ui/forms/dialog-host";
import { urlText } from "@/ui/forms/url-state";
import { CommandLine } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Empty, PageHeader } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { TypedFilter } from "@/ui/typed-filter";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { AddClientDialog } from "./client-dialogs";
import { ClientActions, ClientKeys, ClientState, stateOf, useClients } from "./client-parts";

const rowsMax = 200;

export function ClientsPanel() {
  const { data, error } = useClients();
  const mayManage = usePermission("client.manage");
  const hasUsers = useQuery(useTRPC().endUsers.searchable.queryOptions()).data?.hasUsers;
  const [text, search] = useQueryState("q", urlText());
  const found = data?.filter((each) =>
    [each.client, stateOf(each), ...each.roles].some((word) => word.toLowerCase().includes(text.toLowerCase())),
  );
  return (
    <>
      <PageHeader
        title="Clients"
        sentence="Programs that may call the application. A key is shown once, and the cluster stores only its hash."
        actions={
          <>
            {hasUsers && (
              <Link href="/end-users" className={buttonClasses("secondary", "md")}>
                Find an end user
              </Link>
            )}
            {mayManage && (
              <DialogButton look="primary" action="client" dialog={(close) => <AddClientDialog onClose={close} />}>
                Add client…
              </DialogButton>
            )}
          </>
        }
      />
      <TypedFilter label="Name, role or state" className="mb-3 max-w-xs" value={text} onSettle={search} />
      {found === undefined ? (
        <Unavailable error={error} what="the clients" />
      ) : found.length === 0 ? (
        <Empty title={text === "" ? "No clients" : "No matching clients"} />
      ) : (
        <ClientsTable clients={found.slice(0, rowsMax)} />
      )}
      {found !== undefined && found.length > rowsMax && (
        <p className="mt-2 text-ink-soft text-xs">
          Showing {rowsMax} of {formatCount(found.length)}. Use the filter to find the others.
        </p>
      )}
      <div className="mt-6 max-w-md">
        <CommandLine command="npx redoubt client list" />
      </div>
    </>
  );
}

function ClientsTable({ clients }: { clients: readonly ClientAccount[] }) {
  return (
    <Table label="Clients" stacks>
      <Head titles={["Client", "State", "Roles", "Keys", "Created", "Created by", { unseen: "Actions" }]} />
      <tbody>
        {clients.map((account) => (
          <Row key={account.client}>
            <RowHeader className="break-all">
              <NameLink href={`/clients/${account.client}`}>{account.client}</NameLink>
            </RowHeader>
            <Cell>
              <ClientState account={account} />
            </Cell>
            <Cell data-label="Roles">{inert(account.roles.join(", ")) || "none"}</Cell>
            <Cell data-label="Keys">
              <ClientKeys account={account} />
            </Cell>
            <Cell data-label="Created">
              <Time iso={account.createdAt} />
            </Cell>
            <Cell data-label="Created by">{inert(account.createdBy)}</Cell>
            <Cell>
              <ClientActions account={account} size="sm" />
            </Cell>
          </Row>
        ))}
      </tbody>
    </Table>
  );
}
