"use client";
/** A modal dialog that ignores live updates: the caller supplies its content once, when it opens. */
import { Dialog as Base } from "@base-ui/react/dialog";
import { X } from "lucide-react";
import { type ReactNode, useRef } from "react";
import { useIsLoggedOut } from "@/live/live-provider";

import { SessionEnded } from "@/live/session-ended";
import { Banner } from "./banner";
import { DialogHost } from "./forms/dialog-host";
import { useInputGuard } from "./forms/use-input-guard";

export interface DialogProps {
  open: boolean;
  onOpenChange: (open: boolean) => void;
  title: string;
  description?: ReactNode;
  /** The last call was refused for want of a session, so the dialog offers the login. */
  lacksSession?: boolean;
  children: ReactNode;
}

type Control = HTMLInputElement | HTMLTextAreaElement;

/** The first empty text field, or else a marked one. On a phone none is focused, because the keyboard would cover the dialog. */
function firstToFill(popup: HTMLElement | null, openedBy: string): HTMLElement | true {
  if (openedBy === "touch") return true;
  const fields = popup?.querySelectorAll<Control>("input:not([type=datetime-local]), textarea") ?? [];
  return [...fields].find(({ value }) => value === "") ?? popup?.querySelector("[data-initial-focus]") ?? true;
}

export function Dialog({ open, onOpenChange, title, description, lacksSession, children }: DialogProps) {
  const popup = useRef<HTMLDivElement>(null);
  const { onInput, holdsBack, isWarned } = useInputGuard();
  const isLoggedOut = useIsLoggedOut();
  return (
    <Base.Root
      open={open}
      disablePointerDismissal
      onOpenChange={(isOpen, details) =>
        details.reason === "escape-key" && holdsBack() ? details.cancel() : onOpenChange(isOpen)
      }
    >
      <Base.Portal>
        <Base.Backdrop
          forceRender
          className="fixed inset-0 z-50 bg-[oklch(0.1_0.01_258/0.45)] transition-opacity data-[ending-style]:opacity-0 data-[starting-style]:opacity-0"
        />
        <Base.Popup
          ref={popup}
          onInput={onInput}
          initialFocus={(openedBy) => firstToFill(popup.current, openedBy)}
          className="fixed top-4 left-1/2 z-50 max-h-[calc(100dvh-32px)] w-[min(560px,calc(100vw-32px))] -translate-x-1/2 overflow-y-auto rounded-lg border border-line-strong bg-surface p-5 shadow-2xl outline-none transition-opacity data-[ending-style]:opacity-0 data-[starting-style]:opacity-0 sm:top-[12vh] sm:max-h-[80vh]"
        >
          <div className="flex items-start justify-between gap-4">
            <Base.Title className="min-w-0 break-words font-semibold text-lg tracking-tight">{title}</Base.Title>
            <Base.Close
              aria-label="Close"
              className="-mt-1 -mr-1.5 inline-flex size-8 shrink-0 items-center justify-center rounded-md text-ink-faint hover:bg-hover hover:text-ink"
            >
              <X aria-hidden className="size-4" />
            </Base.Close>
          </div>
          {description !== undefined && (
            <Base.Description render={<div />} className="mt-1 text-ink-soft">
              {description}
            </Base.Description>
          )}
          {(isLoggedOut || lacksSession) && (
            <SessionEnded
              className="mt-4"
              title={isLoggedOut ? undefined : "Not sent, because your session had ended"}
            />
          )}
          {isWarned && (
            <Banner tone="warn" urgent className="mt-4" title="Your input is not saved">
              To discard it, press Escape or Back again.
            </Banner>
          )}
          <div className="mt-4">
            <DialogHost>{children}</DialogHost>
          </div>
        </Base.Popup>
      </Base.Portal>
    </Base.Root>
  );
}
