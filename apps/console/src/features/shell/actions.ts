/** What can be done in the console, for the search. Pure. */
import type { Permission } from "../../live/types.ts";

export interface Command {
  readonly title: string;
  readonly href: string;
  /** Its section, or "Action". */
  readonly place: string;
  /** Other words for it. */
  readonly words?: string | undefined;
  readonly needs?: Permission | undefined;
  /** The procedures behind it, by which a test finds an action that is missing here. */
  readonly calls?: string;
}

const action = (title: string, href: string, needs: Permission, calls: string, words?: string): Command => ({
  title,
  href,
  place: "Action",
  needs,
  calls,
  words,
});

/** Each opens its form, or the list in which its subject is chosen. None changes anything by itself. */
export const actions: readonly Command[] = [
  action(
    "Change the number of servers",
    "/replication",
    "degree.plan",
    "degrees.plan degrees.applyPlan degrees.stop",
    "grow shrink scale replicas degree apply roll back",
  ),
  action("Set up automatic scaling", "/replication", "degree.apply", "degrees.automate"),
  action("Replace a server", "/nodes#servers", "node.manage", "nodes.replaceServer", "replica master down"),
  action("Stop or start a server", "/nodes#servers", "server.end", "servers.end servers.start", "replica master"),
  action("Rejuvenate all servers", "/nodes?action=rejuvenate", "server.renew", "servers.renew", "restart node"),
  action("Isolate a server", "/isolation?action=isolate", "server.isolate", "isolation.isolate", "freeze"),
  action("Change the isolation policy", "/isolation#isolation", "server.isolate", "isolation.setPolicy"),
  action(
    "Decide on a convicted server",
    "/isolation#convictions",
    "server.isolate",
    "convictions.*",
    "dismiss automatic replacement",
  ),
  action("Follow a detector's file", "/isolation#detectors", "alert.configure", "detectors.*", "clear intrusion"),
  action(
    "Add a node",
    "/nodes?action=node",
    "node.manage",
    "nodes.invite nodes.revoke",
    "invite host join revoke invitation",
  ),
  action(
    "Remove, replace or rebalance nodes",
    "/nodes",
    "node.manage",
    "nodes.remove nodes.rebalance nodes.stopMoves",
    "move host",
  ),
  action("Cancel a job", "/jobs", "job.cancel", "jobs.cancel"),
  action("Change a setting", "/settings", "config.manage", "config.set", "configure"),
  action("Back up now", "/storage?action=back-up", "backup.run", "backups.start", "backup"),
  action("Schedule backups", "/storage?action=schedule", "backup.schedule", "backups.setSchedule"),
  action("Verify a backup", "/storage#recent", "backup.run", "backups.verify"),
  action("Change the retention limits", "/storage?action=retention", "retention.manage", "retention.set"),
  action("Erase an end user or objects", "/erasure?action=erase", "erasure.run", "erasures.run", "forget delete gdpr"),
  action("Place or lift a hold", "/erasure#holds", "retention.manage", "holds.*", "legal evidence erasure"),
  action("Acknowledge an incident", "/incidents", "incident.acknowledge", "incidents.*", "add note"),
  action("Subscribe to alerts", "/alerts#new-subscription", "subscription.own", "subscriptions.add"),
  action(
    "Edit, test or remove a subscription",
    "/alerts#subscriptions",
    "subscription.own",
    "subscriptions.*",
    "unsubscribe verify pause resume",
  ),
  action("Silence alerts", "/alerts?action=silence", "alert.silence", "silences.*", "mute"),
  action("Schedule maintenance", "/alerts?action=maintenance", "alert.silence", "maintenance.*"),
  action(
    "Set up the mail server",
    "/alerts/channels?action=mail-server",
    "alert.configure",
    "senders.setMail",
    "smtp email",
  ),
  action("Set up the XMPP account", "/alerts/channels?action=xmpp", "alert.configure", "senders.setXmpp", "jabber"),
  action("Set up the SMS gateway", "/alerts/channels?action=sms", "alert.configure", "senders.setSms"),
  action(
    "Set up the heartbeat",
    "/alerts/channels?action=heartbeat",
    "alert.configure",
    "monitoring.setHeartbeat",
    "monitor",
  ),
  action(
    "Change the console address",
    "/alerts/channels?action=console-address",
    "alert.configure",
    "senders.nameConsole",
    "url proxy",
  ),
  action(
    "Review a quarantined request",
    "/quarantine",
    "quarantine.claim",
    "quarantine.*",
    "release reject confirm attack reopen replay run claim approve decline unmask",
  ),
  action(
    "Change the two-person rule",
    "/approvals#two-person-rule",
    "quarantine.configure",
    "quarantine.setTwoPersonRule",
  ),
  action("Block a caller", "/blocks?action=block", "host.block", "blocks.block", "ban client user address"),
  action("Unblock a caller", "/blocks#blocked", "host.unblock", "blocks.unblock", "lift client user address"),
  action("Allow a caller", "/blocks?action=allow", "host.allow", "blocks.allow blocks.disallow", "exempt"),
  action("Change the sanction policy", "/blocks#policy", "host.block", "blocks.setPolicy"),
  action("Add a rule", "/rules?edit", "rule.manage", "rules.save rules.check", "new create"),
  action("Enforce, import or remove rules", "/rules", "rule.manage", "rules.*", "edit switch export"),
  action(
    "Backtest a rule or signature",
    "/rules",
    "backtest.run",
    "rules.backtest signatures.backtest backtests.cancel",
  ),
  action("Enforce or remove a signature", "/rules#signatures", "signature.manage", "signatures.*"),
  action("Pause learning or blocking", "/rules#signatures", "defence.pause", "signatures.pause", "resume"),
  action(
    "Roll back the application",
    "/applications#versions",
    "application.rollback",
    "applications.rollback applications.cancelBuild",
    "rollback version cancel index build",
  ),
  action(
    "Load a candidate version",
    "/applications#bundles",
    "application.deploy",
    "applications.loadCandidate applications.unloadCandidate",
    "unload",
  ),
  action("Cancel a pending request", "/requests?log=L3", "request.cancel", "requests.cancel"),
  action("Set a weight or rate limit", "/load?action=limit", "load.manage", "load.*", "throttle"),
  action("Unmask a value", "/state", "payload.unmask", "state.value history.change history.object"),
  action("Check the history", "/history#check", "history.check", "history.check history.cancelCheck"),
  action("Plan a repair", "/history#repairs", "repair.plan", "repairs.*", "undo apply"),
  action(
    "Retry, resolve or discard effects",
    "/effects#deliveries",
    "effect.retry",
    "effects.retry effects.resolve effects.discard",
    "deliveries",
  ),
  action("Configure an effect", "/effects", "effect.manage", "effects.*", "destination webhook provider rotate secret"),
  action("Add a client", "/clients?action=client", "client.manage", "clients.add", "new create key"),
  action("Rotate a client's key", "/clients", "client.manage", "clients.rotate"),
  action("Revoke a client", "/clients", "client.manage", "clients.revoke", "key remove"),
  action("Log out an end user", "/end-users", "end-user.log-out", "endUsers.*", "find everywhere"),
  action("Invite a user", "/people?action=invite", "people.manage", "people.invite", "add new person"),
  action(
    "Change or disable a user",
    "/people",
    "people.manage",
    "people.*",
    "role enable new password link reset second factor log out everywhere",
  ),
  action(
    "Set up single sign-on",
    "/people#single-sign-on",
    "people.manage",
    "people.setSingleSignOn",
    "sso oidc change",
  ),
  action("Create an API token", "/people?action=token", "token.manage", "tokens.create", "add new"),
  action("Revoke an API token", "/people#tokens", "token.manage", "tokens.revoke"),
  action("Export or verify the audit log", "/audit", "audit.read", "audit.*"),
  action("Send a test attack", "/", "setup.manage", "setup.*", "drill checklist"),
  action("Change your password", "/account#password", "metadata.read", ""),
  action("Add a passkey", "/account?action=passkey", "metadata.read", ""),
  action(
    "Set up an authenticator app",
    "/account#second-factor",
    "metadata.read",
    "",
    "second factor recovery codes 2fa",
  ),
];

export const tour = action("Show the tour", "/?action=tour", "tour.run", "tour.*", "demo");
