import { mapManualReferences } from "@redoubt/shared";
import { Children, type ReactNode } from "react";

/** @param reference a page, possibly with a section, such as docs/operate/hosts.md#tokens */
export const manualHref = (reference: string): string => `/manual/${reference}`;

/** Turns a message's references to the manual into links. They open a new tab, so that a form keeps its input. */
export function withManualLinks(message: ReactNode): ReactNode {
  if (typeof message !== "string") return message;
  return Children.toArray(
    mapManualReferences(message, (reference) => (
      <a href={manualHref(reference)} target="manual" className="underline underline-offset-2">
        the manual
      </a>
    )),
  );
}
