"use client";
/** The prerequisites for useful alerts: servers that accept the messages, and links that work. */
import { useQuery } from "@tanstack/react-query";
import { beatMs } from "@/live/freshness";
import { useTRPC } from "@/live/trpc";
import type { ConsoleReach, MailServer, SmsGateway, XmppSender } from "@/live/types";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { DialogButton } from "@/ui/forms/dialog-host";
import { NameLink } from "@/ui/link";
import { PageHeader } from "@/ui/page";
import { Status } from "@/ui/status";
import { Head, Table } from "@/ui/table";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { ConsoleAddressDialog } from "./console-address-dialog";
import { Deliveries } from "./deliveries";
import { HeartbeatRow } from "./heartbeat";
import { MailServerDialog } from "./mail-server-dialog";
import { SetUpRow } from "./set-up-row";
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
  if (!data?.isLocal) return null;
  return (
    <Banner
      tone="warn"
      className="mb-6"
      title="Links in alerts work only on the cluster’s own machine"
      action={
        mayChange && (
          <DialogButton size="sm" dialog={(close) => <ConsoleAddressDialog reach={data} onClose={close} />}>
            Set address…
          </DialogButton>
        )
      }
    >
      They point to {inert(data.url)}. Set the public address of this console.
    </Banner>
  );
}

export function ChannelsPanel() {
  const trpc = useTRPC();
  const reach = useConsoleReach();
  const senders = useQuery({ ...trpc.senders.show.queryOptions(), refetchInterval: beatMs });
  return (
    <>
      <PageHeader
        title="Channels"
        sentence="How alerts leave the cluster, and whether they arrived. Webhooks and chat services need only their address in a subscription."
      />
      {senders.data === undefined ? (
        <Unavailable error={senders.error} what="the settings" />
      ) : (
        <Table label="Settings" stacks>
          <Head titles={["Setting", "Value", "Status", { unseen: "Action" }]} />
          <tbody>
            <MailRow server={senders.data.mail} usesMailbox={senders.data.usesMailbox === true} />
            <XmppRow sender={senders.data.xmpp} />
            <SmsRow gateway={senders.data.sms} />
            <HeartbeatRow />
            {reach.data !== undefined && <ConsoleRow reach={reach.data} />}
          </tbody>
        </Table>
      )}
      <Deliveries />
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
    <SetUpRow
      name="console-address"
      purpose="For the links in alerts"
      title="Console address"
      setting={inert(reach.url)}
      state={state}
      subject="the console address"
    >
      {(onClose) => <ConsoleAddressDialog reach={reach} onClose={onClose} />}
    </SetUpRow>
  );
}

function MailRow({ server, usesMailbox }: { server: MailServer | null; usesMailbox: boolean }) {
  const setting = server && `${server.host}:${server.port}, from ${server.from}`;
  return (
    <SetUpRow
      name="mail-server"
      title="Mail server"
      purpose="For alerts, approvals and the application’s mail"
      setting={setting && inert(setting)}
      state={
        usesMailbox ? (
          <Status tone="idle">
            Mail goes to the <NameLink href="/alerts#mailbox">mailbox</NameLink>
          </Status>
        ) : (
          <SenderState sender={server} good="Ready" />
        )
      }
      subject="the mail server"
    >
      {(onClose) => <MailServerDialog server={server} onClose={onClose} />}
    </SetUpRow>
  );
}

function XmppRow({ sender }: { sender: XmppSender | null }) {
  return (
    <SetUpRow
      name="xmpp"
      title="XMPP account"
      purpose="For instant messages"
      setting={sender && inert(sender.account)}
      state={<SenderState sender={sender} good="Connected" />}
      subject="the XMPP account"
    >
      {(onClose) => <XmppDialog sender={sender} onClose={onClose} />}
    </SetUpRow>
  );
}

function SmsRow({ gateway }: { gateway: SmsGateway | null }) {
  return (
    <SetUpRow
      name="sms"
      title="SMS gateway"
      purpose="For text messages"
      setting={gateway && inert(gateway.url)}
      state={<SenderState sender={gateway} good="Ready" />}
      subject="the SMS gateway"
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
