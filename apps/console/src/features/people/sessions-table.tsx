"use client";
/** The active console sessions, and where they come from. */
import { useMutation } from "@tanstack/react-query";
import { useRefresh } from "@/live/refresh";
import { useTRPC } from "@/live/trpc";
import type { Person } from "@/live/types";
import { inert } from "@/text/inert";
import { ErrorText } from "@/ui/error-text";
import { ConfirmButton } from "@/ui/forms/confirm";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { usePermission } from "../shell/use-permission";
import { browserName } from "./words";

export function SessionsTable({ people }: { people: readonly Person[] }) {
  const trpc = useTRPC();
  const mayEnd = usePermission("people.manage");
  const end = useMutation(trpc.people.endSessions.mutationOptions(useRefresh(trpc.people.pathKey())));
  const sessions = people.flatMap(({ email, sessions: own }) => own.map((session) => ({ email, ...session })));
  return (
    <>
      <Table label="Sessions" stacks>
        <Head titles={["User", "Browser", "IP address", "Started", "Expires", mayEnd && { unseen: "Action" }]} />
        <tbody>
          {sessions.map(({ email, sessionId, browser, address, since, until }) => (
            <Row key={sessionId} className="hover:bg-hover/60">
              <RowHeader className="max-w-96 break-words">{inert(email)}</RowHeader>
              <Cell data-label="Browser" title={browser === null ? undefined : inert(browser)}>
                {inert(browserName(browser))}
              </Cell>
              <Cell data-label="IP address">{inert(address ?? "unknown")}</Cell>
              <Cell data-label="Started" className="text-ink-soft">
                <Time iso={since} />
              </Cell>
              <Cell data-label="Expires" className="text-ink-soft">
                <Time iso={until} />
              </Cell>
              {mayEnd && (
                <Cell className="text-right">
                  <ConfirmButton
                    size="sm"
                    aria-label={`Revoke the session of ${email} on ${browserName(browser)}`}
                    disabled={end.isPending}
                    question="Revoke this session?"
                    consequence={`${inert(email)} is logged out in that browser.`}
                    action="Revoke session"
                    onConfirm={() => end.mutate({ email, sessionId })}
                  >
                    Revoke
                  </ConfirmButton>
                </Cell>
              )}
            </Row>
          ))}
        </tbody>
      </Table>
      <ErrorText error={end.error} className="mt-2" />
    </>
  );
}
