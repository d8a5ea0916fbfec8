/** The pages and actions that the search finds. Loaded when the search is first used. Pure. */
import { actions, type Command, tour } from "./actions.ts";
import { sections, type Tab } from "./navigation.ts";
import type { Permission } from "../../live/types.ts";

const SHOWN_MAX = 8;

const otherWords: Readonly<Record<string, string>> = {
  "/": "home dashboard traffic topology",
  "/alerts": "notifications silences maintenance mailbox",
  "/alerts/channels": "deliveries heartbeat smtp",
  "/applications": "deploy rollback operations",
  "/blocks": "bans allowlist",
  "/erasure": "gdpr privacy deleted receipts",
  "/isolation": "convictions detectors drills sandbox",
  "/nodes": "servers masters hosts regulator manager execution",
  "/people": "users roles sessions api tokens sso",
  "/quarantine": "inbox release held",
  "/replication":
    "state replicas masters execution acceptance test servers traffic regulators configuration managers scale",
  "/rules": "signatures",
  "/state": "objects",
  "/storage": "backups retention disks",
};

const pages: readonly Command[] = [
  ...sections.flatMap(({ title: place, tabs }) =>
    tabs.map(({ href, title, needs }: Tab) => ({ title, href, place, needs, words: otherWords[href] })),
  ),
  { title: "Approvals", href: "/approvals", place: "Quarantine", words: "two-person rule" },
  { title: "History", href: "/history", place: "Application", words: "check repair" },
  { title: "End users", href: "/end-users", place: "Access", needs: "end-user.find" },
  { title: "Your account", href: "/account", place: "Access", words: "password passkeys second factor" },
];

export const allCommands: readonly Command[] = [...pages, ...actions, tour];

const wordsOf = (text: string): string[] =>
  text
    .toLowerCase()
    .split(/[\s,…]+/)
    .filter(Boolean);

/** Every typed word must begin a word of the command. Matches in the title come first. */
export function findCommands(typed: string, permissions: readonly Permission[], hasTour: boolean): Command[] {
  const wanted = wordsOf(typed);
  if (wanted.length === 0) return [];
  const matches = (text: string): boolean =>
    wanted.every((part) => wordsOf(text).some((word) => word.startsWith(part)));
  return allCommands
    .filter((each) => (each !== tour || hasTour) && (each.needs === undefined || permissions.includes(each.needs)))
    .filter(({ title, place, words = "" }) => matches(`${title} ${place} ${words}`))
    .toSorted((one, other) => Number(matches(other.title)) - Number(matches(one.title)))
    .slice(0, SHOWN_MAX);
}
