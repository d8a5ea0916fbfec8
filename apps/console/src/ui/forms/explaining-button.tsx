"use client";
import { type ComponentProps, useState } from "react";
import { createPortal } from "react-dom";

/** A disabled button has its reason as a tooltip. A press shows it too, for the keyboard and for touch screens. */
export function ExplainingButton({
  disabledReason,
  ...button
}: ComponentProps<"button"> & { disabledReason?: string }) {
  const [pressed, setPressed] = useState<{ reason: string; box: DOMRect }>();
  const disabled = disabledReason !== undefined && {
    "aria-disabled": true,
    title: disabledReason,
    onClick: ({ currentTarget }: { currentTarget: HTMLElement }) =>
      // A form states its own reason.
      button.type !== "submit" && setPressed({ reason: disabledReason, box: currentTarget.getBoundingClientRect() }),
    onBlur: () => setPressed(undefined),
  };
  return (
    <>
      <button {...button} {...disabled} />
      {pressed &&
        pressed.reason === disabledReason &&
        createPortal(
          <p
            role="status"
            style={{ top: pressed.box.bottom + scrollY + 4, left: Math.min(pressed.box.left, innerWidth - 200) }}
            className="absolute z-50 max-w-48 rounded-md border border-line-strong bg-surface px-2 py-1 text-xs shadow-lg"
          >
            {disabledReason}
          </p>,
          document.body,
        )}
    </>
  );
}
