"use client";
/** One row of the table of channels, with the dialog that sets it up. */
import type { ReactNode } from "react";
import { classes } from "@/ui/classes";
import { type DialogContent, DialogButton } from "@/ui/forms/dialog-host";
import { Cell, Row, RowHeader } from "@/ui/table";
import { usePermission } from "../shell/use-permission";

interface SetUpRowProps {
  /** Of the action that opens its dialog. */
  readonly name: string;
  readonly title: string;
  readonly purpose: string;
  readonly setting: ReactNode;
  readonly state: ReactNode;
  /** Ends the button's accessible label, for users who cannot see its row. */
  readonly subject: string;
  readonly children: DialogContent;
}

export function SetUpRow({ name, title, purpose, setting, state, subject, children }: SetUpRowProps) {
  const mayChange = usePermission("alert.configure");
  const verb = setting === null ? "Set up" : "Change";
  return (
    <Row>
      <RowHeader>
        {title}
        <span className="block font-normal text-ink-faint text-xs">{purpose}</span>
      </RowHeader>
      <Cell className={classes("break-all", setting === null && "max-sm:hidden!")}>
        {setting ?? <span className="text-ink-faint">–</span>}
      </Cell>
      <Cell className="max-w-96">{state}</Cell>
      <Cell className="text-right">
        {mayChange && (
          <DialogButton size="sm" aria-label={`${verb} ${subject}`} action={name} dialog={children}>
            {verb}…
          </DialogButton>
        )}
      </Cell>
    </Row>
  );
}
