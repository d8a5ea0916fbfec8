"use client";
/** A text field that takes effect when the typing pauses, on Enter, or when it loses the focus. */
import { useEffect, useEffectEvent, useRef, useState } from "react";
import { TextField } from "./field";

export interface TypedFilterProps {
  label: string;
  value: string;
  onSettle: (value: string) => void;
  placeholder?: string;
  className?: string;
  hint?: string;
  /** Returns a validation error, or null. Invalid text is not applied. */
  faultOf?: (typed: string) => string | null;
}

const typingPauseMs = 300;

export function TypedFilter({ label, value, onSettle, placeholder = "any", faultOf, ...rest }: TypedFilterProps) {
  // While the field has the focus, it shows what was typed, however late the URL follows.
  const [typed, setTyped] = useState<string | null>(null);
  const wanted = typed?.trim() ?? value;
  const fault = wanted === "" ? null : (faultOf?.(wanted) ?? null);
  // A page may change the text, for example to lower case. Applying it again when a click on a link takes the focus
  // would update the URL, and that cancels the navigation.
  const isApplied = useRef(false);
  function settle() {
    if (isApplied.current || wanted === value || fault !== null) return;
    isApplied.current = true;
    onSettle(wanted);
  }
  const settleLater = useEffectEvent(settle);
  useEffect(() => {
    if (typed === null) return;
    const timer = setTimeout(settleLater, typingPauseMs);
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <TextField
      label={label}
      value={typed ?? value}
      placeholder={placeholder}
      error={fault ?? undefined}
      onChange={(event) => {
        isApplied.current = false;
        setTyped(event.target.value);
      }}
      onKeyDown={({ key }) => key === "Enter" && settle()}
      onBlur={() => {
        settle();
        if (fault === null) setTyped(null);
      }}
      {...rest}
    />
  );
}
