"use client";
import { useMutation } from "@tanstack/react-query";
import { useRouter } from "next/navigation";
import { authCall, authClient } from "@/live/auth-client";
import type { OwnSession } from "@/server/session";
import { inert } from "@/text/inert";
import { ConfirmButton } from "@/ui/forms/confirm";
import { Section } from "@/ui/page";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { browserName } from "../people/words";

export function OwnSessions({ sessions }: { sessions: readonly OwnSession[] }) {
  const router = useRouter();
  const end = useMutation({
    mutationFn: (token: string | undefined) =>
      authCall(token === undefined ? authClient.revokeOtherSessions() : authClient.revokeSession({ token })),
    onSettled: () => router.refresh(),
  });
  return (
    <Section
      id="sessions"
      title="Active sessions"
      aside={
        sessions.length > 1 && (
          <ConfirmButton
            size="sm"
            question="Revoke all other sessions?"
            consequence="You are logged out everywhere but here."
            action="Revoke sessions"
            onConfirm={() => end.mutate(undefined)}
          >
            Revoke all others
          </ConfirmButton>
        )
      }
    >
      <Table label="Your sessions" stacks>
        <Head titles={["Browser", "IP address", "Started", { unseen: "Action" }]} />
        <tbody>
          {sessions.map(({ token, isThisOne, browser, address, since }) => (
            <Row key={token}>
              <RowHeader>
                {inert(browserName(browser))}
                {isThisOne && <span className="font-normal text-ink-faint"> (current)</span>}
              </RowHeader>
              <Cell data-label="IP address">{inert(address ?? "unknown")}</Cell>
              <Cell data-label="Started" className="text-ink-soft">
                <Time iso={since} />
              </Cell>
              <Cell className="text-right">
                {!isThisOne && (
                  <ConfirmButton
                    size="sm"
                    aria-label={`Revoke the session on ${browserName(browser)}`}
                    question="Revoke this session?"
                    consequence="You are logged out in that browser."
                    action="Revoke session"
                    onConfirm={() => end.mutate(token)}
                  >
                    Revoke
                  </ConfirmButton>
                )}
              </Cell>
            </Row>
          ))}
        </tbody>
      </Table>
      {end.error && (
        <p role="alert" className="mt-2 text-bad text-xs">
          {end.error.message}
        </p>
      )}
    </Section>
  );
}
