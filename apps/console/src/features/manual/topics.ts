/** The part of the manual that explains each page of the console. A page without an entry has that of its parent. */
const TOPICS: ReadonlyMap<string, string> = new Map([
  ["/", "docs/operate/console.md#overview"],
  ["/account", "docs/security/access.md"],
  ["/alerts", "docs/operate/alerts.md#subscriptions"],
  ["/alerts/channels", "docs/operate/alerts.md#mail-xmpp-and-sms-settings"],
  ["/applications", "docs/develop/versions.md"],
  ["/approvals", "docs/security/quarantine.md#two-person-rule"],
  ["/audit", "docs/security/access.md#audit-log"],
  ["/blocks", "docs/security/quarantine.md#blocks"],
  ["/clients", "docs/operate/clients.md"],
  ["/effects", "docs/develop/effects.md#set-destinations"],
  ["/end-users", "docs/operate/support.md"],
  ["/erasure", "docs/operate/erasure.md"],
  ["/history", "docs/operate/history.md"],
  ["/incidents", "docs/operate/incidents.md"],
  ["/isolation", "docs/security/isolation.md"],
  ["/nodes", "docs/operate/console.md#nodes-and-servers"],
  ["/people", "docs/security/access.md#roles"],
  ["/quarantine", "docs/security/quarantine.md#review"],
  ["/replication", "docs/operate/replication.md"],
  ["/requests", "docs/operate/console.md#tracing-a-request"],
  ["/load", "docs/operate/load.md"],
  ["/jobs", "docs/operate/jobs.md"],
  ["/rules", "docs/security/rules.md"],
  ["/servers", "docs/operate/console.md#nodes-and-servers"],
  ["/settings", "docs/operate/settings.md"],
  ["/state", "docs/operate/console.md#objects-and-versions"],
  ["/storage", "docs/operate/backup.md"],
]);

export const MANUAL_INDEX = "docs/README.md";

export function topicOf(pathname: string): string {
  const [, section = "", tab = ""] = pathname.split("/");
  return TOPICS.get(`/${section}/${tab}`) ?? TOPICS.get(`/${section}`) ?? MANUAL_INDEX;
}
