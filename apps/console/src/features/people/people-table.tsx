"use client";
import { ChevronDown } from "lucide-react";
import type { Person } from "@/live/types";
import { inert } from "@/text/inert";
import { useDialog } from "@/ui/forms/dialog-host";
import { Menu } from "@/ui/menu";
import { Status } from "@/ui/status";
import { Cell, Head, Row, RowHeader, Table } from "@/ui/table";
import { Time } from "@/ui/time";
import { useOwnName, usePermission } from "../shell/use-permission";
import { DisableDialog, EnableDialog, LogOutDialog, RoleDialog, SecondFactorDialog } from "./access-dialogs";
import { PasswordLinkDialog } from "./link-dialogs";

type PersonDialog = (props: { person: Person; onClose: () => void }) => React.ReactNode;

const LinkDialog: PersonDialog = ({ person, onClose }) => <PasswordLinkDialog email={person.email} onClose={onClose} />;

/** Only the actions that would change something. Users cannot lock themselves out. */
function ordersFor(person: Person, isSelf: boolean): readonly (readonly [string, PersonDialog])[] {
  const isDisabled = person.state === "disabled";
  return [
    ...(isDisabled || person.state === "revoked" ? [["Enable…", EnableDialog] as const] : []),
    ...(isDisabled ? [] : [["New password link…", LinkDialog] as const]),
    ["Change role…", RoleDialog],
    ...(person.hasSecondFactor ? [["Reset second factor…", SecondFactorDialog] as const] : []),
    ...(person.sessions.length > 0 ? [["Log out everywhere…", LogOutDialog] as const] : []),
    ...(isDisabled || isSelf ? [] : [["Disable…", DisableDialog] as const]),
  ];
}

export function PeopleTable({ people }: { people: readonly Person[] }) {
  const mayManage = usePermission("people.manage");
  const ownName = useOwnName();
  const open = useDialog();
  return (
    <Table label="People" stacks>
      <Head titles={["User", "Role", "Status", "Second factor", "Sessions", mayManage && { unseen: "Action" }]} />
      <tbody>
        {people.map((person) => (
          <Row key={person.email} className="hover:bg-hover/60">
            <RowHeader className="max-w-96 break-words">
              {inert(person.name)}
              {person.email === ownName && <span className="font-normal text-ink-faint"> (you)</span>}
              <span className="block font-normal text-ink-soft text-xs">{inert(person.email)}</span>
            </RowHeader>
            <Cell data-label="Role">{person.role}</Cell>
            <Cell data-label="Status">
              <StateOf person={person} />
            </Cell>
            <Cell data-label="Second factor">
              {person.hasSecondFactor ? <Status tone="good">on</Status> : <Status tone="idle">off</Status>}
            </Cell>
            <Cell data-label="Sessions">{person.sessions.length === 0 ? "none" : person.sessions.length}</Cell>
            {mayManage && (
              <Cell className="text-right">
                <Menu
                  label={`Change ${person.email}`}
                  trigger={
                    <>
                      Change
                      <ChevronDown aria-hidden className="size-3.5" />
                    </>
                  }
                  items={ordersFor(person, person.email === ownName).map(([label, Dialog]) => ({
                    label,
                    onSelect: () => open((close) => <Dialog person={person} onClose={close} />),
                  }))}
                />
              </Cell>
            )}
          </Row>
        ))}
      </tbody>
    </Table>
  );
}

function StateOf({ person: { state, linkUntil } }: { person: Person }) {
  if (state === "active") return <Status tone="good">active</Status>;
  if (state === "disabled") return <Status tone="bad">disabled</Status>;
  if (state === "revoked") return <Status tone="warn">revoked by a restore</Status>;
  if (linkUntil === null) return <Status tone="warn">invitation expired</Status>;
  return (
    <Status tone="accent">
      invited until <Time iso={linkUntil} />
    </Status>
  );
}
