"use client";
import { CircleHelp } from "lucide-react";
import { usePathname } from "next/navigation";
import type { ReactNode } from "react";
import { manualHref } from "@/ui/manual-link";
import { topicOf } from "./topics";

/** Opens the part of the manual that explains the current page. */
export function HelpLink(): ReactNode {
  return (
    <a
      href={manualHref(topicOf(usePathname()))}
      target="manual"
      title="Help"
      className="relative rounded-md p-1.5 text-ink-soft hover:bg-hover hover:text-ink"
    >
      <CircleHelp aria-hidden className="size-4" />
      <span className="sr-only">Help</span>
    </a>
  );
}
