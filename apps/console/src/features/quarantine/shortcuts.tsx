"use client";
/** The inbox's shortcuts. A key presses the visible control that names it in `aria-keyshortcuts`, and so can do no more. */
import { Keyboard } from "lucide-react";
import { useEffect, useState } from "react";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { CheckField } from "@/ui/field";
import { useForm } from "@/ui/forms/use-form";
import { useFormDraft } from "../shell/use-draft";

export const keys = {
  next: "j",
  previous: "k",
  select: "x",
  payload: "p",
  evidence: "e",
  claim: "c",
  run: "r",
  unblock: "u",
  reject: "d",
  block: "b",
  reopen: "o",
  help: "?",
} as const;

const listed = [
  [
    [keys.next, "Next request"],
    [keys.previous, "Previous request"],
    [keys.select, "Select its row"],
    [keys.payload, "Show the payload"],
    [keys.evidence, "Show or hide the evidence"],
    [keys.claim, "Claim"],
    [keys.help, "List the shortcuts"],
  ],
  [
    [keys.run, "Run it"],
    [keys.unblock, "Unblock sender"],
    [keys.reject, "Reject"],
    [keys.block, "Reject and block"],
    [keys.reopen, "Reopen"],
    ["Enter", "Confirm, after the reason"],
    ["Esc", "Leave a dialog or the reason"],
  ],
] as const;

const TEXT_FIELDS = "textarea, select, input:not([type=checkbox])";

function pressControl(event: KeyboardEvent): void {
  const { key, target } = event;
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
  if (event.repeat && key !== keys.next && key !== keys.previous) return;
  if (target instanceof Element && target.closest(TEXT_FIELDS)) return;
  if (document.querySelector("[role=dialog], [role=menu]")?.getClientRects().length) return;
  const control = [...document.querySelectorAll<HTMLElement>("main [aria-keyshortcuts]")].find(
    (each) => each.getAttribute("aria-keyshortcuts") === key && each.getClientRects().length > 0,
  );
  if (control === undefined) return;
  event.preventDefault();
  control.click();
}

const keyLook = "rounded-sm border border-line-strong px-1 font-normal font-sans text-2xs text-ink-soft leading-4";

/** The hint on a control. */
export const Key = ({ name }: { name: string }) => (
  <kbd aria-hidden className={`${keyLook} max-lg:hidden`}>
    {name}
  </kbd>
);

export function Shortcuts() {
  const [isOpen, setOpen] = useState(false);
  const form = useForm({ isOff: false });
  useFormDraft(form, "shortcuts");
  const { isOff } = form.values;
  useEffect(() => {
    if (isOff) return undefined;
    window.addEventListener("keydown", pressControl);
    return () => window.removeEventListener("keydown", pressControl);
  }, [isOff]);
  return (
    <>
      <Button look="ghost" className="max-sm:hidden" aria-keyshortcuts={keys.help} onClick={() => setOpen(true)}>
        <Keyboard aria-hidden className="size-4" />
        Shortcuts <Key name={keys.help} />
      </Button>
      {isOpen && (
        <Dialog
          open
          onOpenChange={setOpen}
          title="Keyboard shortcuts"
          description="A decision's key opens its dialog for the selected rows, or else for the request that is shown. The next request follows."
        >
          <div className="mb-4 grid gap-x-10 gap-y-2 sm:grid-cols-2">
            {listed.map((column) => (
              <dl key={column[0][0]} className="flex flex-col gap-2">
                {column.map(([key, action]) => (
                  <div key={key} className="flex justify-between gap-3">
                    <dt>{action}</dt>
                    <dd>
                      <kbd className={keyLook}>{key}</kbd>
                    </dd>
                  </div>
                ))}
              </dl>
            ))}
          </div>
          <CheckField label="Turn them off in this tab" {...form.field("isOff")} />
        </Dialog>
      )}
    </>
  );
}
