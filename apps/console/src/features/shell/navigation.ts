/**
 * The console's pages, in the order in which an operator needs them: what is wrong, where, what to decide, who did
 * what.
 */
import {
  Activity,
  ArrowLeftRight,
  Ban,
  Bell,
  BookLock,
  Boxes,
  DatabaseBackup,
  FingerprintPattern,
  KeyRound,
  Landmark,
  Layers,
  LayoutDashboard,
  ListFilter,
  Package,
  Send,
  Plug,
  ShieldAlert,
  Siren,
  Users,
} from "lucide-react";

export const navigation = [
  {
    title: "Cluster",
    pages: [
      { href: "/", title: "Overview", Icon: LayoutDashboard },
      { href: "/nodes", title: "Nodes", Icon: Boxes },
      { href: "/degrees", title: "Degrees", Icon: Layers },
      { href: "/masters", title: "Masters", Icon: Landmark },
      { href: "/applications", title: "Applications", Icon: Package },
      { href: "/backups", title: "Backups", Icon: DatabaseBackup },
    ],
  },
  {
    title: "Requests",
    pages: [
      { href: "/requests", title: "Requests", Icon: ArrowLeftRight },
      { href: "/quarantine", title: "Quarantine", Icon: ShieldAlert },
      { href: "/state", title: "State", Icon: Activity },
      { href: "/effects", title: "Effects", Icon: Send },
    ],
  },
  {
    title: "Response",
    pages: [
      { href: "/incidents", title: "Incidents", Icon: Siren },
      { href: "/blocks", title: "Blocks", Icon: Ban },
      { href: "/rules", title: "Rules", Icon: ListFilter },
      { href: "/signatures", title: "Signatures", Icon: FingerprintPattern },
      { href: "/alerts", title: "Alerts", Icon: Bell },
    ],
  },
  {
    title: "Access",
    pages: [
      { href: "/clients", title: "Clients", Icon: Plug },
      { href: "/tokens", title: "API tokens", Icon: KeyRound },
      { href: "/people", title: "People", Icon: Users },
      { href: "/audit", title: "Audit", Icon: BookLock },
    ],
  },
] as const;

/** "/" only by itself; every other page also for what is below it. Servers are below Nodes. */
export function isCurrent(href: string, pathname: string): boolean {
  if (href === "/nodes" && pathname.startsWith("/servers/")) return true;
  return href === "/" ? pathname === "/" : pathname === href || pathname.startsWith(`${href}/`);
}
