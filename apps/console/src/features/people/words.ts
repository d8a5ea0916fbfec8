/** Display text for the user management page. Pure. */
import { type Role, roles, shellWord } from "@redoubt/shared";

const rights: Readonly<Record<Role, string>> = {
  viewer: "views health and metadata",
  operator: "rolls back, rejuvenates servers, acknowledges incidents",
  reviewer: "reads payloads, reviews quarantined requests",
  approver: "also approves high-severity releases, manages blocks",
  admin: "everything except approvals; payloads only with a reason",
  auditor: "views health, metadata and the audit log",
};

export const roleOptions = roles.map((role) => ({ value: role, label: `${role} – ${rights[role]}` }));
export const roleOf = (value: string): Role => roles.find((role) => role === value) ?? "viewer";

const browsers = [
  [/Edg\//, "Edge"],
  [/OPR\//, "Opera"],
  [/Firefox\//, "Firefox"],
  [/Chrom(e|ium)\//, "Chrome"],
  [/Safari\//, "Safari"],
] as const;
const systems = [
  [/Android/, "Android"],
  [/iPhone|iPad/, "iOS"],
  [/Windows/, "Windows"],
  [/Mac OS X/, "macOS"],
  [/Linux/, "Linux"],
] as const;

const firstOf = (list: readonly (readonly [RegExp, string])[], text: string): string | undefined =>
  list.find(([pattern]) => pattern.test(text))?.[1];

/** "Firefox on Linux"; an unrecognised user agent is shown as is. */
export function browserName(agent: string | null): string {
  if (agent === null) return "unknown client";
  const [browser, system] = [firstOf(browsers, agent), firstOf(systems, agent)];
  if (browser === undefined) return agent.slice(0, 60);
  return system === undefined ? browser : `${browser} on ${system}`;
}

export const peopleCommand = (...words: string[]): string => `npx redoubt user ${words.map(shellWord).join(" ")}`;
