/** One readable line for an audit event, and for an audit entry that was stored without one. Pure. */

/** `%` stands for the entry's subject. */
const PHRASES: Readonly<Record<string, string>> = {
  "applications.deploy": "Deploy application version %",
  "applications.rollback": "Roll the application back to %",
  "approvals.approve": "Approve %",
  "approvals.decline": "Decline %",
  "approvals.withdraw": "Withdraw %",
  "audit.export": "Export the %",
  "clients.add": "Add client %",
  "clients.revoke": "Revoke client %",
  "clients.rotate": "Rotate the key of client %",
  "cluster.shutdown": "Shut the cluster down",
  "degrees.applyPlan": "Apply degree plan %",
  "degrees.stop": "Stop degree change %",
  "detectors.clear": "Clear the intrusion suspicion on %",
  "detectors.follow": "Follow detector log %",
  "detectors.unfollow": "Stop following detector log %",
  "convictions.dismiss": "Dismiss the conviction of %",
  "convictions.replace": "Replace the convicted server %",
  "convictions.setAutomatic": "Turn automatic replacement %",
  "drills.start": "Start drill %",
  "effects.resolve": "Resolve the call %",
  "effects.discard": "Discard deliveries of %",
  "effects.removeDestination": "Remove the destination of effect %",
  "effects.retry": "Retry deliveries of %",
  "effects.rotateSecret": "Rotate the signing secret of effect %",
  "effects.setCall": "Set the destination of call %",
  "effects.setMail": "Set the mail sender of effect %",
  "effects.setSecret": "Set the signing secret of incoming webhook %",
  "effects.setWebhook": "Set the webhook of effect %",
  "endUsers.find": "Look up %",
  "endUsers.logOut": "Log % out everywhere",
  "hosts.allow": "Add % to the allow list",
  "hosts.block": "Block %",
  "hosts.disallow": "Remove % from the allow list",
  "hosts.setPolicy": "Set the sanction policy for end users to %",
  "hosts.unblock": "Unblock %",
  "incidents.acknowledge": "Acknowledge incident %",
  "incidents.addNote": "Add a note to incident %",
  "isolation.export": "Download isolation archive %",
  "isolation.isolate": "Isolate %",
  "isolation.setPolicy": "Set the isolation policy to %",
  "login.accept": "Log in from %",
  "login.addFactor": "Add a second factor, from %",
  "login.end": "Log out from %",
  "login.refuse": "Log in from %",
  "login.removeFactor": "Remove a second factor, from %",
  "login.setPassword": "Set a password, from %",
  "login.setRole": "Take a new role from the identity provider, from %",
  "maintenance.add": "Schedule maintenance of %",
  "maintenance.end": "End maintenance %",
  "nodes.invite": "Invite node %",
  "nodes.rebalance": "Rebalance %",
  "nodes.remove": "Remove node %",
  "nodes.replaceServer": "Replace %",
  "nodes.revoke": "Revoke node %",
  "nodes.stopMoves": "Stop moving %",
  "people.disable": "Disable user %",
  "people.enable": "Enable user %",
  "people.endSessions": "Revoke the sessions of %",
  "people.invite": "Invite %",
  "people.link": "Create a password link for %",
  "people.removeSecondFactor": "Remove the second factor of %",
  "people.setRole": "Change the role of %",
  "quarantine.claim": "Claim request %",
  "quarantine.confirm": "Confirm attack in request %",
  "quarantine.payload": "Read the payload of request %",
  "quarantine.release": "Release request %",
  "repairs.applyPlan": "Apply repair %",
  "repairs.approve": "Approve repair %",
  "repairs.cancel": "Cancel repair %",
  "repairs.plan": "Plan a repair that removes %",
  "repairs.undo": "Plan to undo repair %",
  "repairs.values": "Read the values of repair %",
  "requests.cancel": "Cancel request %",
  "senders.nameConsole": "Set the console address to %",
  "senders.setMail": "Set the mail server: %",
  "senders.setSms": "Set the SMS gateway: %",
  "senders.setXmpp": "Set the XMPP account: %",
  "servers.end": "Stop %",
  "servers.renew": "Rejuvenate %",
  "servers.start": "Start %",
  "silences.add": "Silence alerts about %",
  "silences.end": "End silence %",
  "state.corrupt": "Corrupt % as a drill",
  "state.value": "Read the value of %",
  "subscriptions.add": "Subscribe %",
  "subscriptions.handOver": "Hand subscriptions over to %",
  "subscriptions.pause": "Pause subscription %",
  "subscriptions.remove": "Remove subscription %",
  "subscriptions.resendCode": "Send a new code to subscription %",
  "subscriptions.resume": "Resume subscription %",
  "subscriptions.testSend": "Send a test alert to subscription %",
  "subscriptions.unsubscribe": "Unsubscribe %",
  "subscriptions.update": "Edit subscription %",
  "subscriptions.verify": "Verify subscription %",
  "tokens.create": "Create API token %",
  "tokens.revoke": "Revoke API token %",
};

/** The value that a change sets, where the subject does not name it. */
function newValueOf(action: string, detail: string): string {
  try {
    const { role, forMs } = (JSON.parse(detail) ?? {}) as Record<string, unknown>;
    if (action.startsWith("people.") && typeof role === "string") return ` (${role})`;
    if (action.startsWith("hosts.") && forMs !== undefined)
      return typeof forMs === "number" ? ` for ${Number((forMs / 3_600_000).toFixed(2))} h` : " without expiry";
  } catch {
    // The detail is truncated at 4 KiB, which makes it invalid JSON.
  }
  return "";
}

export function auditSummary(entry: {
  action: string;
  subject: string;
  detail?: string;
  summary?: string | undefined;
}): string {
  if (entry.summary !== undefined) return entry.summary;
  const { action, subject, detail = "{}" } = entry;
  const short = /^[0-9a-f]{64}$/.test(subject) ? subject.slice(0, 12) : subject;
  const phrase = Object.hasOwn(PHRASES, action) ? PHRASES[action] : undefined;
  if (phrase !== undefined) return phrase.replace("%", () => short) + newValueOf(action, detail);
  const words = action.replace(".", ": ").replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return `${words.charAt(0).toUpperCase()}${words.slice(1)} (${short})`;
}
