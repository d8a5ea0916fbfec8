/** Decides which node a request on the join port comes from, and records new nodes. Each decision is audited first. */
import { nodeNameProblem, type NodeRecord, shortRoles } from "@redoubt/shared";
import { isLoopback } from "../../../runtime/joining/addresses.ts";
import { howToReturn, INVITATION, JoinRefusal, type JoinRequest } from "../../../runtime/joining/protocol.ts";
import { serialQueue } from "../../../runtime/async/promises.ts";
import { AdministrationError, type AuditCompletion, type AuditRecord } from "../../api/actor.ts";
import type { Invitations } from "./invitations.ts";
import type { NodeRecords } from "./node-records.ts";

/** Nodes of one cluster. @limit Hosts */
const NODES_MAX = 200;

/** What a credential entitles its bearer to. */
export interface Admission extends Pick<NodeRecord, "name" | "roles" | "domain" | "slots" | "server"> {
  /** Who vouches for the node, for the audit log. */
  readonly by: string;
  /** Takes precedence over the address in the request. */
  readonly address?: string | undefined;
  /** The bearer takes the place of an existing node of that name, and may come back after a removal. */
  readonly replacesKey?: boolean | undefined;
}

/** Checks a credential. Throws a JoinRefusal. */
export type Admitter = (claim: {
  readonly secret: string;
  readonly name: string | undefined;
  readonly address: string | undefined;
}) => Promise<Admission>;

export interface JoinAudit {
  append(record: AuditRecord): Promise<{ finish(ending: AuditCompletion): Promise<void> }>;
}

export interface AdmissionParts {
  readonly nodes: NodeRecords;
  readonly invitations: Invitations;
  readonly agentPort: number;
  /** Undefined until the manager's database is open. */
  readonly audit: () => JoinAudit | undefined;
  readonly revokeCertificates: (node: string) => void;
}

export class Admissions {
  readonly #parts: AdmissionParts;
  readonly #admitters = new Map<string, Admitter>();
  /** Changes are made one at a time, so that nothing checked before an audit entry is changed by another join. */
  readonly #serially = serialQueue();
  /** The refusal of an invitation is audited once, so that its bearer cannot fill the log. */
  readonly #refused = new WeakSet<object>();

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
  }

  admitBy(method: string, admitter: Admitter): void {
    this.#admitters.set(method, admitter);
  }

  /** Throws a JoinRefusal. */
  async identify(request: JoinRequest, from: string): Promise<NodeRecord> {
    const { credential, name, address } = request;
    if (credential !== undefined && credential.method !== INVITATION) {
      const admitter = this.#admitters.get(credential.method);
      if (!admitter) throw new JoinRefusal("this cluster admits nodes only by invitation");
      const admission = await admitter({ secret: credential.secret, name, address });
      return this.#serially(() => this.#admit(() => admission, request, from));
    }
    const known = this.#byKey(request.nodeKey);
    if (known && (address === undefined || address === known.address)) return known;
    if (!known && credential === undefined)
      throw new JoinRefusal("the manager does not know this node; it must join with a token from: redoubt node invite");
    return this.#serially(async () => {
      const now = this.#byKey(request.nodeKey);
      if (now) return this.#admit(() => ({ ...now, address, by: "its node key" }), request, from);
      return this.#admitInvited(credential?.secret ?? "", request, from);
    });
  }

  /** Throws if the key is that of a node that is removed or locked out. */
  #byKey(nodeKey: string): NodeRecord | undefined {
    const { nodes } = this.#parts;
    const known = nodes.all.find(({ key }) => key === nodeKey);
    if (known && nodes.isLockedOut(known.name)) {
      const steps = howToReturn(known.name, !nodes.isLocal(known.name));
      throw new JoinRefusal(`${known.name} was down while the cluster's secrets were rotated; ${steps}`, "locked-out");
    }
    const removed = known ? undefined : nodes.removed.find(({ key }) => key === nodeKey);
    if (!removed) return known;
    throw new JoinRefusal(
      `${removed.name} was removed from the cluster; to add this host again, join with a new token and an empty data folder`,
      "removed",
    );
  }

  async #admitInvited(secret: string, request: JoinRequest, from: string): Promise<NodeRecord> {
    const { invitations, nodes } = this.#parts;
    const admission = (): Admission => {
      const { name, roles, domain, slots, invitedBy } = invitations.check(secret);
      return { name, roles, domain, slots, by: `an invitation of ${invitedBy}`, replacesKey: nodes.isLockedOut(name) };
    };
    try {
      return await this.#admit(admission, request, from);
    } catch (error) {
      const invitation = invitations.find(secret);
      if (error instanceof JoinRefusal && error.code === "refused" && invitation && !this.#refused.has(invitation)) {
        this.#refused.add(invitation);
        const entry = await this.#audit(invitation.name, from, `Join ${invitation.name}`).catch(() => undefined);
        await entry?.finish({ outcome: "refused", error: error.message });
      }
      throw error;
    }
  }

  /** @param admission is evaluated again after the audit entry, since an invitation may be withdrawn meanwhile */
  async #admit(admission: () => Admission, request: JoinRequest, from: string): Promise<NodeRecord> {
    const { nodes, invitations, revokeCertificates } = this.#parts;
    const { by } = admission();
    const record = this.#recordFor(admission(), request);
    const { name, address, roles, domain, key } = record;
    const before = nodes.get(name);
    if (before?.key === key && before.address === address && before.domain === domain) return before;
    const summary = `Join ${name} at ${address} as ${shortRoles(roles).join(", ")}, by ${by}`;
    const entry = await this.#audit(name, from, summary);
    try {
      if (before && !nodes.get(name)) throw new JoinRefusal(`${name} was removed from the cluster`, "removed");
      this.#recordFor(admission(), request);
    } catch (error) {
      await entry.finish({ outcome: "refused", error: (error as Error).message });
      throw error;
    }
    // A copy of the folder may be left at the old address.
    if (before && (before.key !== key || (before.address !== address && !nodes.isLocal(name))))
      revokeCertificates(name);
    invitations.close(name, "used");
    if (nodes.isLocal(name)) nodes.update(name, { key, domain });
    else nodes.put({ ...record, state: nodes.get(name)?.state ?? "active" });
    nodes.setLockedOut(name, false);
    await entry.finish({ outcome: "succeeded" });
    return record;
  }

  #recordFor(admission: Admission, request: JoinRequest): NodeRecord {
    const { nodes, agentPort: port } = this.#parts;
    const { name, roles, domain, slots, server, address = request.address } = admission;
    const key = request.nodeKey;
    const before = nodes.get(name);
    if (nodeNameProblem(name) !== undefined) throw new JoinRefusal(`name: ${nodeNameProblem(name)}`);
    if (!admission.replacesKey && (nodes.isLocal(name) || (before && before.key !== key)))
      throw new JoinRefusal(`the cluster already has a node ${name}`);
    if (!admission.replacesKey) this.#byKey(key);
    if (!before && nodes.all.length >= NODES_MAX) throw new JoinRefusal(`a cluster has at most ${NODES_MAX} nodes`);
    if (address === undefined) throw new JoinRefusal("address: expected, for a new node");
    const others = nodes.all.filter((node) => node.name !== name);
    const twin = others.find((node) => node.address === address || node.key === key);
    if (twin)
      throw new JoinRefusal(
        `${twin.name} has the same ${twin.key === key ? "node key" : `address, ${address}`}; if this host replaces it, remove that node first`,
      );
    if (isLoopback(address) && others.some((node) => !isLoopback(node.address)))
      throw new JoinRefusal(`other hosts cannot reach the loopback address ${address}`);
    const joinedAt = before?.joinedAt ?? Date.now();
    return { name, address, port, roles, domain, slots, state: "active", joinedAt, key, ...(server && { server }) };
  }

  async #audit(name: string, from: string, summary: string): ReturnType<JoinAudit["append"]> {
    const audit = this.#parts.audit();
    if (!audit) throw new JoinRefusal("the manager is still starting", "retry");
    const actor = { name: `node:${name}`, role: "", via: "token" } as const;
    const detail = JSON.stringify({ from });
    return audit
      .append({ actor, action: "nodes.join", subject: name, reason: null, detail, summary })
      .catch((error) => {
        if (!(error instanceof AdministrationError)) throw error;
        throw new JoinRefusal(`the join cannot be audited: ${error.message}`, "retry");
      });
  }
}
