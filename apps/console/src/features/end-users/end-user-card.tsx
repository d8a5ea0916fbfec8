"use client";
import { shellWord } from "@redoubt/shared";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { useEffect } from "react";
import { useTRPC, useTRPCClient } from "@/live/trpc";
import type { Answers } from "@/live/types";
import { titleOf } from "@/text/format";
import { inert } from "@/text/inert";
import { Banner } from "@/ui/banner";
import { ErrorText } from "@/ui/error-text";
import { Facts } from "@/ui/facts";
import { DialogButton } from "@/ui/forms/dialog-host";
import { ReasonDialog } from "@/ui/forms/form-dialog";
import { CommandLine } from "@/ui/hash";
import { NameLink } from "@/ui/link";
import { Empty, Section } from "@/ui/page";
import { Time } from "@/ui/time";
import { LiftDialog } from "../blocks/lift-dialog";
import { EraseUserButton, UserErasures } from "../erasure/user-erasure";
import { usePermission } from "../shell/use-permission";
import { endUserQuery } from "./search";

type EndUser = Answers["endUsers"]["find"][number];

const LOGINS: Readonly<Record<EndUser["login"], string>> = {
  password: "With a password",
  "identity-provider": "Through the identity provider, which also ends their sessions",
  disabled: "Disabled by an operation of the application",
  deleted: "The account was deleted",
  none: "No account",
};

export function EndUserCard({ principal }: { principal: string }) {
  const [client, queryClient] = [useTRPCClient(), useQueryClient()];
  const { data, error, refetch } = useQuery(endUserQuery(client, principal));
  // A sanction may be lifted on another page, so the next visit asks again.
  useEffect(
    () => () => queryClient.removeQueries({ queryKey: endUserQuery(client, principal).queryKey }),
    [client, queryClient, principal],
  );
  if (error !== null) return <ErrorText error={error} />;
  if (data === undefined) return <p className="text-ink-faint">Looking up…</p>;
  const [user] = data;
  if (!user) return <Empty title={`${inert(principal)} has no account and no sanctions`} />;
  const isUser = user.principal.startsWith("user:");
  const objects = user.objects.map((object) => (
    <p key={object}>
      <NameLink href={`/state/${encodeURIComponent(object)}`}>{inert(object)}</NameLink>
    </p>
  ));
  return (
    <Section
      title={<span className="break-all">{inert(user.principal)}</span>}
      aside={`found by ${inert(user.foundBy)}`}
    >
      <div className="flex flex-col gap-3">
        {user.sanctions.length === 0 && <Banner tone="good" title="No sanctions" />}
        {user.sanctions.map((sanction) => (
          <Sanction key={sanction.effect} sanction={sanction} onChange={() => void refetch()} />
        ))}
        {isUser && <UserErasures user={user.principal} />}
        <Facts
          facts={[
            ["Login", LOGINS[user.login]],
            ["Data", objects.length > 0 ? objects : "None"],
            [
              "Activity",
              <NameLink key="activity" href={`/clients/${encodeURIComponent(user.principal)}`}>
                Recent requests
              </NameLink>,
            ],
          ]}
        />
        <div className="flex flex-wrap items-center gap-3">
          {user.login === "password" && <LogOut user={user.principal} />}
          {isUser && <EraseUserButton user={user.principal} />}
        </div>
      </div>
    </Section>
  );
}

function Sanction({ sanction, onChange }: { sanction: EndUser["sanctions"][number]; onChange: () => void }) {
  const { step, effect, cause, until, reference, block } = sanction;
  const mayLift = usePermission("host.unblock");

  return (
    <Banner
      tone={step === "blocked" ? "bad" : "warn"}
      title={
        <>
          {titleOf(step)} until {until === null ? "somebody lifts it" : <Time iso={until} />}
        </>
      }
      action={
        block !== null && mayLift ? (
          <DialogButton
            size="sm"
            dialog={(close) => (
              <LiftDialog
                verb="unblock"
                sender={{ kind: "client", name: block }}
                onClose={() => {
                  close();
                  onChange();
                }}
              />
            )}
          >
            Unblock…
          </DialogButton>
        ) : undefined
      }
    >
      {inert(effect)} {inert(cause)} {block !== null && !mayLift && "An approver or administrator can unblock them. "}
      {reference !== null && (
        <NameLink href={`/quarantine/${reference}`}>
          {block === null ? "Review the request to lift this" : "Review the request"}
        </NameLink>
      )}
    </Banner>
  );
}

function LogOut({ user }: { user: string }) {
  const logOut = useMutation(useTRPC().endUsers.logOut.mutationOptions());
  if (!usePermission("end-user.log-out")) return null;
  return (
    <div className="flex flex-wrap items-center gap-3">
      <DialogButton
        dialog={(close) => (
          <ReasonDialog
            title="Log this user out everywhere"
            description="All of their tokens stop working. Whoever knows the password can log in again."
            action="Log out"
            look="danger"
            onSend={(reason) => logOut.mutateAsync({ user, reason }).then(close)}
            onClose={close}
            after={<CommandLine command={`npx redoubt end-user log-out ${shellWord(user)}`} />}
          />
        )}
      >
        Log out everywhere…
      </DialogButton>
      {logOut.isSuccess && <p className="text-ink-soft">Logged out on all devices.</p>}
    </div>
  );
}
