"use client";
/** The prerequisites for useful alerts: servers that accept the messages, and links that work. */
import { useQuery } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { ConsoleReach, MailServer, SmsGateway, XmppSender } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { Button } from "@/ui/button";
import { PageHeader } from "@/ui/page";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { ConsoleAddressDialog } from "./console-address-dialog";
import { MailServerDialog } from "./mail-server-dialog";
import { SmsDialog } from "./sms-dialog";
import { XmppDialog } from "./xmpp-dialog";

const askAgainMs = 60_000;

function useConsoleReach() {
  const trpc = useTRPC();
  return useQuery({ ...trpc.senders.console.queryOptions(), refetchInterval: askAgainMs });
}

/** Shown first: otherwise a broken link is discovered only during an incident. */
export function LocalLinks() {
  const { data } = useConsoleReach();
  const mayChange = usePermission("alert.configure");
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {data?.isLocal && (
        <Banner
          tone="warn"
          className="mb-6"
          title="Links in alerts work only on the cluster’s own machine"
          action={
            mayChange && (
              <Button size="sm" onClick={() => setOpen(true)}>
                Set address…
              </Button>
            )
          }
        >
          They point to {inert(data.url)}. Set the public address of this console.
        </Banner>
      )}
      {isOpen && data !== undefined && <ConsoleAddressDialog reach={data} onClose={() => setOpen(false)} />}
    </>
  );
}

export function ChannelsPanel() {
  const trpc = useTRPC();
  const reach = useConsoleReach();
  const senders = useQuery({ ...trpc.senders.show.queryOptions(), refetchInterval: beatMs });
  return (
    <>
      <PageHeader
        title="Alert channels"
        sentence="E-mail, XMPP and SMS each need an account to send from. Webhooks and chat services need only their address in a subscription."
      />
      {senders.data === undefined ? (
        <Unavailable error={senders.error} what="the settings" />
      ) : (
        <Table label="Settings" stacks>
          <Head titles={["Setting", "Value", "Status", { unseen: "Action" }]} />
          <tbody>
            <MailRow server={senders.data.mail} />
            <XmppRow sender={senders.data.xmpp} />
            <SmsRow gateway={senders.data.sms} />
            {reach.data !== undefined && <ConsoleRow reach={reach.data} />}
          </tbody>
        </Table>
      )}
    </>
  );
}

function ConsoleRow({ reach }: { reach: ConsoleReach }) {
  const state =
    reach.problem !== null ? (
      <Status tone="bad" wrap>
        Unreachable: {inert(reach.problem)}
      </Status>
    ) : reach.isLocal ? (
      <Status tone="warn">Local only</Status>
    ) : (
      <Status tone="good">Reachable</Status>
    );
  return (
    <SetUpRow title="Console address" setting={inert(reach.url)} state={state} change="Change the console address">
      {(onClose) => <ConsoleAddressDialog reach={reach} onClose={onClose} />}
    </SetUpRow>
  );
}

function MailRow({ server }: { server: MailServer | null }) {
  const setting = server && `${server.host}:${server.port}, from ${server.from}`;
  return (
    <SetUpRow
      title="Mail server"
      setting={setting && inert(setting)}
      state={<SenderState sender={server} good="Ready" />}
      change="Set up the mail server"
    >
      {(onClose) => <MailServerDialog server={server} onClose={onClose} />}
    </SetUpRow>
  );
}

function XmppRow({ sender }: { sender: XmppSender | null }) {
  return (
    <SetUpRow
      title="XMPP account"
      setting={sender && inert(sender.account)}
      state={<SenderState sender={sender} good="Connected" />}
      change="Set up the XMPP account"
    >
      {(onClose) => <XmppDialog sender={sender} onClose={onClose} />}
    </SetUpRow>
  );
}

function SmsRow({ gateway }: { gateway: SmsGateway | null }) {
  return (
    <SetUpRow
      title="SMS gateway"
      setting={gateway && inert(gateway.url)}
      state={<SenderState sender={gateway} good="Ready" />}
      change="Set up the SMS gateway"
    >
      {(onClose) => <SmsDialog gateway={gateway} onClose={onClose} />}
    </SetUpRow>
  );
}

function SenderState({ sender, good }: { sender: { readonly problem: string | null } | null; good: string }) {
  if (sender === null) return <Status tone="idle">Not configured</Status>;
  if (sender.problem === null) return <Status tone="good">{good}</Status>;
  return (
    <Status tone="bad" wrap>
      <span className="break-words">{inert(sender.problem)}</span>
    </Status>
  );
}

interface SetUpRowProps {
  readonly title: string;
  readonly setting: ReactNode;
  readonly state: ReactNode;
  /** The button's accessible label, for users who cannot see its row. */
  readonly change: string;
  readonly children: (onClose: () => void) => ReactNode;
}

function SetUpRow({ title, setting, state, change, children }: SetUpRowProps) {
  const mayChange = usePermission("alert.configure");
  const [isOpen, setOpen] = useState(false);
  return (
    <Row>
      <RowHeader className="whitespace-nowrap">{title}</RowHeader>
      <Cell className="break-all">{setting ?? <span className="text-ink-faint">–</span>}</Cell>
      <Cell className="max-w-96">{state}</Cell>
      <Cell className="text-right">
        {mayChange && (
          <Button size="sm" aria-label={change} onClick={() => setOpen(true)}>
            {setting === null ? "Set up…" : "Change…"}
          </Button>
        )}
        {isOpen && children(() => setOpen(false))}
      </Cell>
    </Row>
  );
}
