/**
 * The permission table. Every procedure checks it, and so does the socket for every event. Anything not listed is
 * denied.
 */
import type { FeedEventKind } from "@redoubt/shared";
import { type Role, roles } from "./data/actor.ts";

const everybody: readonly Role[] = roles;
const reviewers: readonly Role[] = ["reviewer", "approver", "admin"];
const admin: readonly Role[] = ["admin"];

export const permissions = {
  /** Health, metadata of requests, versions and logs. */
  "metadata.read": everybody,
  /** Payload with confidential fields masked. */
  "payload.read": ["reviewer", "approver"],
  /** Payload as it came in; always with a reason. */
  "payload.unmask": reviewers,
  "quarantine.claim": reviewers,
  /** Low severity: alone. High severity: a second person with the approver's role. */
  "quarantine.release": reviewers,
  "quarantine.approve": ["approver"],
  "quarantine.confirm": reviewers,
  "quarantine.reopen": reviewers,
  "host.unblock": ["approver", "admin"],
  "host.block": ["approver", "admin"],
  "host.allow": ["approver", "admin"],
  "degree.plan": ["operator", "admin"],
  "degree.apply": admin,
  "application.deploy": admin,
  /** Back to what served before: whoever is on watch when an acceptance test turns out to be wrong. */
  "application.rollback": ["operator", "approver", "admin"],
  "effect.retry": ["operator", "admin"],
  /** Where effects go, and giving deliveries up. */
  "effect.manage": admin,
  "incident.acknowledge": ["operator", "reviewer", "approver", "admin"],
  "alert.silence": ["operator", "approver", "admin"],
  /** How messages leave, and where their links lead. */
  "alert.configure": admin,
  "subscription.own": everybody,
  "subscription.all": admin,
  "client.manage": admin,
  "token.read": ["admin", "auditor"],
  "token.manage": admin,
  /** Log files of servers and node agents. */
  "log.read": ["operator", "admin"],
  "drill.start": admin,
  "server.end": admin,
  "server.renew": ["operator", "admin"],
  /** To freeze a server, and to have what it had in memory: clients' data, too. */
  "server.isolate": admin,
  /** Damage to a replica's disk, to see it found and repaired. */
  "state.corrupt": admin,
  "backup.schedule": admin,
  "cluster.shutdown": admin,
  "audit.read": ["admin", "auditor"],
  /** Who may enter the console, and who is in it. */
  "people.read": ["admin", "auditor"],
  "people.manage": admin,
} as const satisfies Record<string, readonly Role[]>;

export type Permission = keyof typeof permissions;

export function isAllowed(role: Role, permission: Permission): boolean {
  const allowed: readonly Role[] = permissions[permission];
  return allowed.includes(role);
}

/** Denied to API tokens of any role: with these, a token could create access that outlives its own expiry or revocation. */
export const deniedToTokens: readonly Permission[] = ["token.manage", "people.manage"];

export function permissionsOf(role: Role): Permission[] {
  return (Object.keys(permissions) as Permission[]).filter((permission) => isAllowed(role, permission));
}

/** Who may see an event of this kind. Total over the catalogue: a new kind is nobody's until it is decided here. */
export const eventPermissions: Readonly<Record<FeedEventKind, Permission>> = {
  "node.state": "metadata.read",
  "server.state": "metadata.read",
  "server.discarded": "metadata.read",
  "server.misbehaved": "metadata.read",
  "worker.attempt": "metadata.read",
  "storage.damage": "metadata.read",
  "degree.changed": "metadata.read",
  "degree.progress": "metadata.read",
  "quarantine.added": "metadata.read",
  "quarantine.changed": "metadata.read",
  "host.blocked": "metadata.read",
  "host.unblocked": "metadata.read",
  "block.withheld": "metadata.read",
  "incident.opened": "metadata.read",
  "incident.closed": "metadata.read",
  "epoch.opened": "metadata.read",
  "request.rejected": "metadata.read",
  "signature.learned": "metadata.read",
  "application.changed": "metadata.read",
  "breaker.changed": "metadata.read",
  "alert.delivery": "metadata.read",
  "audit.appended": "audit.read",
};

export function maySeeEvent(role: Role, kind: FeedEventKind): boolean {
  return Object.hasOwn(eventPermissions, kind) && isAllowed(role, eventPermissions[kind]);
}
