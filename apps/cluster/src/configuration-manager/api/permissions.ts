/**
 * The permission table. Every procedure checks it, and so does the socket for every event. Anything not listed is
 * denied.
 */
import type { FeedEventKind } from "@redoubt/shared";
import { type Actor, type Role, roles } from "./actor.ts";

const everybody: readonly Role[] = roles;
const reviewers: readonly Role[] = ["reviewer", "approver", "admin"];
const admin: readonly Role[] = ["admin"];

export const permissions = {
  /** Health, metadata of requests, versions and logs. */
  "metadata.read": everybody,
  /** Payload with confidential fields masked. */
  "payload.read": ["reviewer", "approver"],
  /** The unmasked payload; always requires a reason. */
  "payload.unmask": reviewers,
  /** Read all of the application's objects and their changes in bulk. */
  "data.export": admin,
  "quarantine.claim": reviewers,
  /** Low severity needs one user. High severity needs a second user with the approver role. */
  "quarantine.release": reviewers,
  "quarantine.approve": ["approver"],
  "quarantine.reject": reviewers,
  "quarantine.confirm": reviewers,
  "quarantine.reopen": reviewers,
  /** Turn the two-person rule on or off. */
  "quarantine.configure": admin,
  /** Run a request without effects. Its result follows the rules for payloads. */
  "quarantine.replay": reviewers,
  /** A plan changes nothing. Its values follow the rules for payloads. */
  "repair.plan": reviewers,
  "repair.apply": admin,
  /** Under the two-person rule. */
  "repair.approve": ["approver"],
  /** It reads the history, and shows only names and counts. */
  "erasure.preview": reviewers,
  /** Under the two-person rule. */
  "erasure.run": admin,
  /** A match reveals who has an account, so it is for the roles that may unmask payloads. */
  "end-user.find": reviewers,
  "end-user.log-out": reviewers,
  /** Approve or decline a release, a repair or an erasure that somebody else asked for. */
  "approval.decide": ["approver"],
  /** One's own. An administrator may withdraw anybody's. */
  "approval.withdraw": reviewers,
  "host.unblock": ["approver", "admin"],
  "host.block": ["approver", "admin"],
  "host.allow": ["approver", "admin"],
  "rule.manage": ["approver", "admin"],
  /** A backtest's matches reveal something about payloads, so it is for the roles that may unmask them. */
  "backtest.run": reviewers,
  /** What fails a test reveals something about payloads too. */
  "history.check": reviewers,
  /** Change a signature's mode or remove it. */
  "signature.manage": ["approver", "admin"],
  /** Pause and resume learning and automatic blocking. On-call staff need it when either misfires. */
  "defence.pause": ["operator", "approver", "admin"],
  /** Set the weights and rate limits of callers, classes and operations. */
  "load.manage": ["operator", "admin"],
  /** On-call staff need it for a request that holds up the others. */
  "request.cancel": ["operator", "admin"],
  /** Each kind of job also needs a permission of its own. */
  "job.cancel": ["operator", "reviewer", "approver", "admin"],
  "degree.plan": ["operator", "admin"],
  "degree.apply": admin,
  "application.deploy": admin,
  /** On-call staff must be able to roll back when an acceptance test turns out to be wrong. */
  "application.rollback": ["operator", "approver", "admin"],
  "effect.retry": ["operator", "admin"],
  /** Configure effect destinations and abandon deliveries. */
  "effect.manage": admin,
  "incident.acknowledge": ["operator", "reviewer", "approver", "admin"],
  "alert.silence": ["operator", "approver", "admin"],
  /** Configure outgoing messages and the address in their links. */
  "alert.configure": admin,
  "subscription.own": everybody,
  "subscription.all": admin,
  "client.manage": admin,
  "token.read": ["admin", "auditor"],
  "token.manage": admin,
  /** Log files of servers and node agents. */
  "log.read": ["operator", "admin"],
  /** Invite, move and remove nodes. */
  "node.manage": admin,
  "drill.start": admin,
  "server.end": admin,
  "server.renew": ["operator", "admin"],
  /** Freeze a server and download its memory, which includes client data. */
  "server.isolate": admin,
  /** Corrupt a replica's disk to test detection and repair. */
  "state.corrupt": admin,
  "backup.schedule": admin,
  /** Take a backup or verify one. The caller cannot choose a path. */
  "backup.run": admin,
  /** Skip steps of the setup checklist, and run its drill. */
  "setup.manage": admin,
  /** Its steps create clients and a rule, and kill a replica. */
  "tour.run": admin,
  /** It holds everybody's mail, with verification and reset codes. */
  "mailbox.read": admin,
  /** A limit deletes history for good. */
  "retention.manage": admin,
  /** Listeners, trusted proxies, token issuers and the other cluster settings. */
  "config.manage": admin,
  /** The state of a rotation, and the names of the secrets that it leaves. */
  "secret.read": ["admin", "auditor"],
  "secret.rotate": admin,
  "audit.read": ["admin", "auditor"],
  /** Console users and their sessions. */
  "people.read": ["admin", "auditor"],
  "people.manage": admin,
} as const satisfies Record<string, readonly Role[]>;

export type Permission = keyof typeof permissions;

export function isAllowed(role: Role, permission: Permission): boolean {
  const allowed: readonly Role[] = permissions[permission];
  return allowed.includes(role);
}

/** Denied to API tokens of any role: with these, a token could create access that outlives its own expiry or revocation, or revoke everyone else's. */
export const deniedToTokens: readonly Permission[] = ["token.manage", "people.manage", "secret.rotate"];

export function permissionsOf(role: Role): Permission[] {
  return (Object.keys(permissions) as Permission[]).filter((permission) => isAllowed(role, permission));
}

/** The permission needed to see each kind of event. Exhaustive, so a new kind must be added here to be visible. */
export const eventPermissions: Readonly<Record<FeedEventKind, Permission>> = {
  "node.state": "metadata.read",
  "server.state": "metadata.read",
  "server.discarded": "metadata.read",
  "server.misbehaved": "metadata.read",
  "server.replacement": "metadata.read",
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
  "signature.changed": "metadata.read",
  "application.changed": "metadata.read",
  "breaker.changed": "metadata.read",
  "alert.delivery": "metadata.read",
  "audit.appended": "audit.read",
};

export function maySeeEvent(role: Role, kind: FeedEventKind): boolean {
  return Object.hasOwn(eventPermissions, kind) && isAllowed(role, eventPermissions[kind]);
}

/** Whose subscriptions this user may see; null for all. */
export function ownerSeenBy(actor: Actor): string | null {
  return isAllowed(actor.role, "subscription.all") ? null : actor.name;
}
