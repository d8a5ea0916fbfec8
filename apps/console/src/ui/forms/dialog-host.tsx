"use client";
/**
 * Holds the open dialog. A dialog does not belong to the button that opened it, because a live update may remove that
 * button. It is mounted only while it is open, so nothing that was typed returns in a later one.
 */
import { usePathname } from "next/navigation";
import { parseAsString, useQueryState } from "nuqs";
import { createContext, Fragment, type ReactNode, use, useCallback, useEffect, useRef, useState } from "react";
import { Button, type ButtonProps } from "../button";

/** It keeps the values from the moment of opening. A dialog that needs live data queries them itself. */
export type DialogContent = (close: () => void) => ReactNode;

const Open = createContext<(content: DialogContent) => void>(() => {
  throw new Error("useDialog is used outside DialogHost");
});

export function DialogHost({ children }: { children: ReactNode }) {
  const pathname = usePathname();
  const count = useRef(0);
  const [shown, setShown] = useState<{ key: number; content: DialogContent; path: string } | null>(null);
  const [page, setPage] = useState(pathname);
  if (page !== pathname) {
    setPage(pathname);
    // The router follows the address after a moment, in which the next dialog may have been opened.
    if (shown?.path !== pathname) setShown(null);
  }
  const open = useCallback(
    (content: DialogContent) => setShown({ key: ++count.current, content, path: location.pathname }),
    [],
  );
  // The late answer to an earlier dialog must not close this one.
  const close = () => setShown((current) => (current === shown ? null : current));
  return (
    <Open value={open}>
      {children}
      {shown && <Fragment key={shown.key}>{shown.content(close)}</Fragment>}
    </Open>
  );
}

/** Returns the function that opens a dialog. */
export const useDialog = () => use(Open);

interface DialogButtonProps extends Omit<ButtonProps, "onClick"> {
  readonly dialog: DialogContent;
  /** The dialog also opens by `?action=NAME`, as the search asks for it. */
  readonly action?: string;
}

export function DialogButton({ dialog, action, ...button }: DialogButtonProps) {
  const open = useDialog();
  return (
    <>
      <Button {...button} aria-haspopup="dialog" onClick={() => open(dialog)} />
      {action !== undefined && <OpenedByLink action={action} dialog={dialog} />}
    </>
  );
}

function OpenedByLink({ action, dialog }: { action: string; dialog: DialogContent }) {
  const open = useDialog();
  const [asked, setAsked] = useQueryState("action", parseAsString);
  useEffect(() => {
    if (asked !== action) return;
    open(dialog);
    // A reload must not open it again.
    void setAsked(null);
  });
  return null;
}
