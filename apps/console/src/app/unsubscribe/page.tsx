import type { Metadata } from "next";
import { UnsubscribePanel } from "@/features/unsubscribe/unsubscribe-panel";

export const metadata: Metadata = { title: "Unsubscribe" };

/** The target of a message's unsubscribe link. Opening it changes nothing, because link scanners open links too. */
export default function UnsubscribePage() {
  return <UnsubscribePanel />;
}
