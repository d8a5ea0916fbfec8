"use client";
import { useQuery } from "@tanstack/react-query";
import { useTRPC } from "@/live/trpc";
import { DialogButton } from "@/ui/forms/dialog-host";
import { Empty, PageHeader, Section } from "@/ui/page";
import { Unavailable } from "@/ui/unavailable";
import { usePermission } from "../shell/use-permission";
import { Tokens } from "../tokens/tokens";
import { InviteDialog } from "./link-dialogs";
import { PeopleTable } from "./people-table";
import { SessionsTable } from "./sessions-table";
import { SignOnSection } from "./sign-on";

/** No event reports logins, so they are polled. */
const pollAgainMs = 10_000;

export function PeoplePanel() {
  const trpc = useTRPC();
  const { data, error } = useQuery({ ...trpc.people.list.queryOptions(), refetchInterval: pollAgainMs });
  const mayManage = usePermission("people.manage");

  return (
    <>
      <PageHeader
        title="People"
        sentence="Everybody who can administer this cluster: its users, their API tokens and their sessions."
        actions={
          mayManage && (
            <DialogButton look="primary" action="invite" dialog={(close) => <InviteDialog onClose={close} />}>
              Invite…
            </DialogButton>
          )
        }
      />
      {data === undefined ? (
        // Tokens do not need the login database.
        <div className="flex flex-col gap-8">
          <Unavailable error={error} what="the users" />
          <Tokens />
        </div>
      ) : (
        <div className="flex flex-col gap-8">
          <PeopleTable people={data} />
          <Tokens />
          <Section id="sessions" title="Sessions" aside="revoking takes effect in every tab">
            {data.every(({ sessions }) => sessions.length === 0) ? (
              <Empty title="No active sessions" />
            ) : (
              <SessionsTable people={data} />
            )}
          </Section>
          {mayManage && <SignOnSection />}
        </div>
      )}
    </>
  );
}
