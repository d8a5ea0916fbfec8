"use client";
/** Protects what was typed into a dialog. The first Escape or Back only warns, and a reload asks. */
import { type SyntheticEvent, useEffect, useState } from "react";

const TEXT_FIELDS = "textarea, input:not([type=checkbox], [type=radio])";

export function useInputGuard() {
  const [edited] = useState(() => new Set<HTMLInputElement>());
  const [isWarned, setWarned] = useState(false);
  // A form that was sent may have given way to its result.
  const hasInput = () => [...edited].some(({ isConnected, value }) => isConnected && value !== "");
  function holdsBack(): boolean {
    if (isWarned || !hasInput()) return false;
    setWarned(true);
    return true;
  }
  useEffect(() => {
    const listening = new AbortController();
    const options = { signal: listening.signal };
    const onNavigate = (event: Event & { navigationType?: string }) => {
      if (event.navigationType === "traverse" && event.cancelable && holdsBack()) event.preventDefault();
    };
    // Older browsers lack the Navigation API.
    (window as { navigation?: EventTarget }).navigation?.addEventListener("navigate", onNavigate, options);
    window.addEventListener("beforeunload", (event) => hasInput() && event.preventDefault(), options);
    return () => listening.abort();
  });
  function onInput({ target }: SyntheticEvent) {
    const field = target as HTMLInputElement;
    if (field.matches(TEXT_FIELDS)) edited.add(field);
    setWarned(false);
  }
  return { onInput, holdsBack, isWarned };
}
