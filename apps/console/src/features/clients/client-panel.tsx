"use client";
/** One client: its keys, its newest requests and its events. */
import { isEndUser, isUserPrincipal, shellWord } from "@redoubt/shared";
import { useQuery } from "@tanstack/react-query";
import Link from "next/link";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { ClientAccount } from "@/live/types";
import { inert } from "@/text/inert";
import { Facts } from "@/ui/facts";
import { CommandLine } from "@/ui/hash";
import { NameLink, ParentLink } from "@/ui/link";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Time } from "@/ui/time";
import { Unavailable } from "@/ui/unavailable";
import { endUserHref } from "../end-users/search";
import { addressOfLog } from "../requests/log";
import { LogTable } from "../requests/log-table";
import { EventsAbout } from "../shell/events-about";
import { ClientActions, ClientKeys, ClientState, useClients } from "./client-parts";

const requestsShown = 10;

export function ClientPanel({ name }: { name: string }) {
  const { data, error } = useClients();
  const account = data?.find(({ client }) => client === name);
  return (
    <>
      <PageHeader
        title={<span className="break-all">{inert(name)}</span>}
        above={<ParentLink href="/clients">Clients</ParentLink>}
        actions={account && <ClientActions account={account} size="md" />}
      />
      {account ? (
        <Client account={account} />
      ) : isEndUser(name) ? (
        <EndUser principal={name} />
      ) : data ? (
        <Empty title="There is no client with this name" />
      ) : (
        <Unavailable error={error} what="the client" />
      )}
    </>
  );
}

function Client({ account }: { account: ClientAccount }) {
  const { client, roles, createdAt, createdBy, blocked } = account;
  return (
    <div className="flex flex-col gap-6">
      <Facts
        wide
        facts={[
          [
            "State",
            <span key="state" className="flex gap-3">
              <ClientState account={account} />
              {blocked && <NameLink href="/blocks">View blocks</NameLink>}
            </span>,
          ],
          ["Keys", <ClientKeys key="keys" account={account} />],
          ["Roles", inert(roles.join(", ")) || "none"],
          [
            "Created",
            <span key="created">
              <Time iso={createdAt} /> by {inert(createdBy)}
            </span>,
          ],
        ]}
      />
      <Activity client={client} />
    </div>
  );
}

/** End users are not in the list of clients and have no keys. */
function EndUser({ principal }: { principal: string }) {
  return (
    <div className="flex flex-col gap-6">
      <p>
        {isUserPrincipal(principal) ? "An end user of the application." : "All anonymous callers at this address."}{" "}
        <NameLink href={endUserHref(principal)}>View sanctions</NameLink>
      </p>
      <Activity client={principal} />
    </div>
  );
}

function Activity({ client }: { client: string }) {
  return (
    <>
      <Requests client={client} log="L2" title="Verified requests" />
      <Requests client={client} log="L1" title="Quarantined and invalid requests" />
      <EventsAbout kind="client" name={client} />
      <div className="max-w-md">
        <CommandLine command={`npx redoubt request list L2 --client ${shellWord(client)}`} />
      </div>
    </>
  );
}

function Requests({ client, log, title }: { client: string; log: "L1" | "L2"; title: string }) {
  const { data, error } = useQuery({
    ...useTRPC().requests.log.queryOptions({ log, client, limit: requestsShown }),
    refetchInterval: 3 * beatMs,
  });
  return (
    <Section
      id={log}
      title={title}
      aside={
        <Link
          href={addressOfLog({ log, client, internal: false })}
          aria-label={`View more ${title.toLowerCase()}`}
          className="underline underline-offset-2"
        >
          View more
        </Link>
      }
    >
      {data === undefined ? <Unavailable error={error} what="the requests" /> : <LogTable page={data} label={title} />}
    </Section>
  );
}
