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
  HardDrive,
  KeyRound,
  Landmark,
  Layers,
  LayoutDashboard,
  ListFilter,
  Package,
  Plug,
  Send,
  ShieldAlert,
  Siren,
  Users,
} from "lucide-react";

const groups = [
  {
    title: "Cluster",
    pages: [
      { href: "/", title: "Overview", Icon: LayoutDashboard },
      { href: "/nodes", title: "Nodes", Icon: Boxes },
      { href: "/degrees", title: "Degrees", Icon: Layers },
      { href: "/masters", title: "Masters", Icon: Landmark },
      { href: "/applications", title: "Applications", Icon: Package },
      { href: "/backups", title: "Backups", Icon: DatabaseBackup },
      { href: "/retention", title: "Retention", Icon: HardDrive },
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

/** Rendered on the server, which keeps the icons out of the first page's script. */
export const navigation = groups.map(({ title, pages }) => ({
  title,
  pages: pages.map(({ Icon, ...page }) => ({
    ...page,
    icon: <Icon aria-hidden className="size-4" strokeWidth={1.9} />,
  })),
}));

export type Navigation = typeof navigation;
