/** The console's sections, most needed first. A section with several pages shows them as tabs. Pure. */
import type { Permission } from "../../live/types.ts";

export interface Tab {
  readonly href: string;
  readonly title: string;
  /** Another path whose pages belong to this tab. */
  readonly also?: string;
  /** Without it, the page says that the role may not read it. */
  readonly needs?: Permission;
}

export const sections = [
  { title: "Overview", tabs: [{ href: "/", title: "Overview" }] },
  { title: "Incidents", tabs: [{ href: "/incidents", title: "Incidents" }] },
  {
    title: "Quarantine",
    tabs: [
      { href: "/quarantine", title: "Review", also: "/approvals" },
      { href: "/blocks", title: "Blocks" },
      { href: "/rules", title: "Rules" },
    ],
  },
  {
    title: "Replication",
    tabs: [{ href: "/replication", title: "Degrees" }],
  },
  {
    title: "Alerts",
    tabs: [
      { href: "/alerts", title: "Subscriptions" },
      { href: "/alerts/channels", title: "Channels" },
    ],
  },
  {
    title: "Cluster",
    tabs: [
      { href: "/nodes", title: "Nodes", also: "/servers" },
      { href: "/isolation", title: "Isolation" },
      { href: "/jobs", title: "Jobs" },
      { href: "/storage", title: "Storage" },
      { href: "/settings", title: "Settings" },
    ],
  },
  {
    title: "Application",
    tabs: [
      { href: "/applications", title: "Versions" },
      { href: "/requests", title: "Requests" },
      { href: "/load", title: "Load" },
      { href: "/state", title: "State", also: "/history" },
      { href: "/effects", title: "Effects" },
      { href: "/erasure", title: "Erasure" },
    ],
  },
  {
    title: "Access",
    tabs: [
      { href: "/clients", title: "Clients", also: "/end-users" },
      { href: "/people", title: "People", needs: "people.read" },
      { href: "/audit", title: "Audit", needs: "audit.read" },
    ],
  },
] as const satisfies readonly { title: string; tabs: readonly Tab[] }[];

export type NavigationSection = (typeof sections)[number];

const isWithin = (pathname: string, path: string | undefined): boolean =>
  path !== undefined && (pathname === path || pathname.startsWith(`${path}/`));

/** The section and the tab that a page belongs to. The longest matching path wins. */
export function locate(pathname: string): { section: NavigationSection; tab: Tab } | undefined {
  return sections
    .flatMap((section) => section.tabs.map((tab: Tab) => ({ section, tab })))
    .filter(({ tab }) => isWithin(pathname, tab.href) || isWithin(pathname, tab.also))
    .toSorted((one, other) => other.tab.href.length - one.tab.href.length)[0];
}
