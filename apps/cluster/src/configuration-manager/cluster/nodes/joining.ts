/** How nodes enter and leave the cluster: invitations, the join port, and revocation (docs/operate/hosts.md). */
import { existsSync, readFileSync } from "node:fs";
import { NODE_REMOVED } from "@redoubt/protocol";
import {
  DEFAULT_NODE_ROLES,
  DEFAULT_NODE_SLOTS,
  type NodeRecord,
  type NodeState,
  otherRevisionText,
} from "@redoubt/shared";
import { authorityPin } from "../../../adapters/certificates/index.ts";
import { parseLinkPublicKey } from "../../../adapters/certificates/keys.ts";
import { publicMembershipKeys } from "../../../adapters/certificates/staged-secrets.ts";
import { LINK_PROTOCOL } from "../../../adapters/link/index.ts";
import { secondManagerHostProblem } from "../../../runtime/databases.ts";
import { endpointText } from "../../../runtime/joining/addresses.ts";
import { publicNodeKey } from "../../../runtime/joining/client.ts";
import {
  howToReturn,
  JoinRefusal,
  type JoinRequest,
  joinToken,
  type Welcome,
} from "../../../runtime/joining/protocol.ts";
import { portsOf } from "../../../runtime/ports.ts";
import { readLinkIdentity, type ServerProcess } from "../../../runtime/server-process.ts";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { Incidents } from "../../incidents/records/incidents.ts";
import type { BaseParts } from "../../links/base-parts.ts";
import type { CertificateIssuer } from "../../membership/certificates.ts";
import type { MemoryPart } from "../../storage/memory.ts";
import { Admissions, type Admitter, type JoinAudit } from "./admissions.ts";
import { CopiedHosts } from "./copied-hosts.ts";
import { INVITATION_LIFETIME_MS, Invitations } from "./invitations.ts";
import { JoinListener } from "./join-listener.ts";
import { refuseInKubernetes } from "./kubernetes-refusal.ts";
import type { NodeRecords } from "./node-records.ts";

type Memory = MemoryPart<"nodes", "rotation">;

const LISTEN_RETRY_MS = 2_000;

export interface JoiningParts extends BaseParts<"cluster" | "registry" | "membership"> {
  readonly server: Pick<ServerProcess, "environment" | "layout" | "log" | "isConnected" | "onStop">;
  readonly nodes: NodeRecords;
  readonly certificates: CertificateIssuer;
  readonly incidents: Pick<Incidents, "close" | "report">;
}

export interface InviteRequest {
  readonly name: string;
  readonly roles?: NodeRecord["roles"] | undefined;
  readonly domain?: string | undefined;
  readonly slots?: number | undefined;
  readonly lifetimeMs?: number | undefined;
}

type Placeable = Pick<NodeRecord, "name" | "roles" | "domain" | "slots">;

export interface Invited extends Placeable {
  /** Shown only here. */
  readonly token: string;
  readonly joinAddress: string;
  readonly expiresAt: string;
  /** What to run on the new host, with placeholders in capitals. */
  readonly command: string;
  /** Who had made the open invitation for this name, which no longer works. */
  readonly replacesInvitationOf?: string;
}

export interface NodeList {
  /** Null if no host can join. */
  readonly joinAddress: string | null;
  /** The nodes are pods, which only degrees and kubectl add, move and remove. */
  readonly inKubernetes: boolean;
  readonly nodes: (Placeable & {
    readonly address: string;
    readonly state: NodeRecord["state"];
    readonly status: NodeState;
    /** Null for the nodes of the first host. */
    readonly joinedAt: string | null;
    readonly servers: string[];
  })[];
  /** Revoked nodes whose servers have not been placed elsewhere yet. */
  readonly revoked: (Placeable & { readonly servers: string[] })[];
  readonly invitations: (Placeable & { readonly invitedBy: string; readonly expiresAt: string })[];
}

export class Joining {
  /** Set in Kubernetes, where a pod asks whether its server is ready. */
  readyProcessOf: ((node: string) => Promise<string | undefined>) | undefined;
  readonly #parts: JoiningParts;
  readonly #memory: Memory;
  readonly #invitations: Invitations;
  readonly #admissions: Admissions;
  readonly #copies: CopiedHosts;
  #audit: JoinAudit | undefined;

  constructor(parts: JoiningParts, memory: Memory) {
    this.#parts = parts;
    this.#memory = memory;
    this.#copies = new CopiedHosts(parts, memory);
    this.#invitations = new Invitations(memory);
    this.#admissions = new Admissions({
      nodes: parts.nodes,
      invitations: this.#invitations,
      agentPort: portsOf(parts.cluster.portBase).agent,
      audit: () => this.#audit,
      revokeCertificates: (node) => this.#revokeCertificates(node),
    });
  }

  /** Opens the join port. A single machine has it too, for agents whose certificates have expired. */
  async open(): Promise<void> {
    const { server, cluster, nodes } = this.#parts;
    this.#noteLocalKeys();
    const listener = new JoinListener({
      identity: () => this.#identity,
      isNodeAddress: (address) => nodes.all.some((node) => node.address === address),
      answer: (request, from) => this.#answer(request, from),
      onError: (error) => server.log.warn({ error: String(error) }, "a request on the join port failed"),
    });
    let retry: NodeJS.Timeout | undefined;
    const listen = (): Promise<unknown> =>
      listener.listen(server.environment.address, portsOf(cluster.portBase).join).catch((error: unknown) => {
        server.log.error({ error: String(error) }, "the join port cannot be opened; trying again");
        retry = setTimeout(listen, LISTEN_RETRY_MS);
      });
    await listen();
    server.onStop(() => {
      clearTimeout(retry);
      return listener.close();
    });
  }

  /** New nodes are admitted only from now on. */
  start(audit: JoinAudit): void {
    this.#audit = audit;
  }

  /** Accepts another kind of credential besides invitations. */
  admitBy(method: string, admitter: Admitter): void {
    this.#admissions.admitBy(method, admitter);
  }

  get #identity() {
    const { layout, environment } = this.#parts.server;
    return readLinkIdentity(layout.tls(environment.node, environment.server));
  }

  get #joinAddress(): string | null {
    const { cluster, nodes, server } = this.#parts;
    const address = nodes.get(server.environment.node)?.address;
    return cluster.host && address ? endpointText({ address, port: portsOf(cluster.portBase).join }) : null;
  }

  list(): NodeList {
    const { cluster, nodes, registry, membership } = this.#parts;
    const placeable = ({ name, roles, domain, slots }: Placeable): Placeable => ({ name, roles, domain, slots });
    const serversOf = (name: string): string[] =>
      membership.placement.filter(({ node }) => node === name).map(({ server }) => server);
    const lastRevoked = new Map(nodes.removed.map((node) => [node.name, node]));
    return {
      joinAddress: this.#joinAddress,
      inKubernetes: cluster.kubernetes !== undefined,
      nodes: nodes.all.map((node) => ({
        ...placeable(node),
        address: node.address,
        state: node.state,
        status: registry.node(node.name)?.state ?? "unknown",
        joinedAt: node.joinedAt === null ? null : new Date(node.joinedAt).toISOString(),
        servers: serversOf(node.name),
      })),
      revoked: [...lastRevoked.values()]
        .map((node) => ({ ...placeable(node), servers: serversOf(node.name) }))
        .filter(({ name, servers }) => servers.length > 0 && !nodes.get(name)),
      invitations: this.#invitations.open.map((invitation) => ({
        ...placeable(invitation),
        invitedBy: invitation.invitedBy,
        expiresAt: new Date(invitation.expiresAt).toISOString(),
      })),
    };
  }

  invite(request: InviteRequest, actor: Actor): Invited {
    const { nodes, cluster } = this.#parts;
    // A host that returns after a rotation stays what it was.
    const returning = nodes.isLockedOut(request.name) ? nodes.get(request.name) : undefined;
    const { name, roles = DEFAULT_NODE_ROLES, domain = name, slots = DEFAULT_NODE_SLOTS } = returning ?? request;
    refuseInKubernetes(cluster);
    if ((this.#memory.value.rotation?.phase ?? "done") !== "done")
      throw new AdministrationError(
        "refused",
        "Secrets are being rotated; wait until redoubt secret show shows the end.",
      );
    if (returning && nodes.isLocal(name))
      throw new AdministrationError("refused", `The first host cannot be invited: ${howToReturn(name, false)}`, "name");
    const joinAddress = this.#joinAddress;
    if (joinAddress === null)
      throw new AdministrationError(
        "refused",
        "Other hosts cannot reach this cluster. Stop it with redoubt down, and start it with: redoubt up --address IP",
      );
    if (!returning && (nodes.get(name) || nodes.isLocal(name)))
      throw new AdministrationError("conflict", `The name ${name} is taken by a node of this cluster.`, "name");
    if (actor.via === "token" && roles.includes("configuration-manager"))
      throw new AdministrationError(
        "refused",
        "An API token cannot invite a manager, whose host gets the certificate authority. Use the console, or the command line on the manager's host.",
        "roles",
      );
    const problem =
      roles.includes("configuration-manager") && secondManagerHostProblem(this.#parts.server.environment.data);
    if (problem) throw new AdministrationError("refused", problem, "roles");
    const expiresAt = Date.now() + (request.lifetimeMs ?? INVITATION_LIFETIME_MS);
    const earlier = this.#invitations.open.find((each) => each.name === name);
    const secret = this.#invitations.add({ name, roles, domain, slots, invitedBy: actor.name, expiresAt });
    return {
      name,
      roles,
      domain,
      slots,
      token: joinToken(authorityPin(this.#identity.authorityPem), secret),
      joinAddress,
      expiresAt: new Date(expiresAt).toISOString(),
      command: `redoubt join ${joinAddress} --token-file TOKEN_FILE --address HOST_ADDRESS --detach`,
      ...(earlier && { replacesInvitationOf: earlier.invitedBy }),
    };
  }

  /**
   * Cuts off a node and its servers for good, or withdraws its invitation. The placement is not changed: servers that are
   * still placed there stay down until `Moves` places them elsewhere.
   */
  async revoke(name: string): Promise<"node" | "invitation"> {
    const { nodes, server, cluster } = this.#parts;
    refuseInKubernetes(cluster);
    if (this.withdraw(name)) return "invitation";
    if (!nodes.get(name))
      throw new AdministrationError("not-found", `There is no node or open invitation named ${name}.`, "name");
    if (name === server.environment.node)
      throw new AdministrationError("refused", `${name} runs the active configuration manager.`, "name");
    await this.cutOff(name);
    return "node";
  }

  /** False if no invitation for the name is open. */
  withdraw(name: string): boolean {
    const wasOpen = this.#invitations.close(name, "withdrawn");
    if (wasOpen) this.#memory.write();
    return wasOpen;
  }

  /** Revokes a node's key and certificates, without any check. */
  async cutOff(name: string): Promise<void> {
    const { nodes, incidents } = this.#parts;
    this.#revokeCertificates(name);
    nodes.update(name, { state: "removed" });
    await incidents.close(`node-down:${name}`, NODE_REMOVED);
  }

  /** Refuses a node's key and certificates until it joins again with an invitation. */
  lockOut(name: string): void {
    this.#revokeCertificates(name);
    this.#parts.nodes.setLockedOut(name, true);
  }

  withdrawInvitations(): void {
    for (const { name } of this.#invitations.open) this.#invitations.close(name, "withdrawn");
    this.#memory.write();
  }

  /** The change of the node's record that follows publishes the revocations. */
  #revokeCertificates(node: string): void {
    const { certificates, registry } = this.#parts;
    certificates.revokeNode(node);
    for (const { server, report } of registry.servers.filter((view) => view.node === node))
      if (report) certificates.revokeProcess(server, report.incarnation, report.serial);
  }

  async #answer(request: JoinRequest, from: string): Promise<Welcome> {
    const { server, cluster, membership, registry } = this.#parts;
    if (request.protocol !== LINK_PROTOCOL) throw new JoinRefusal(otherRevisionText("this host"));
    try {
      parseLinkPublicKey(request.linkKey);
    } catch {
      throw new JoinRefusal("linkKey: expected a P-256 public key");
    }
    const known = this.#parts.nodes.all.find(({ key, joinedAt }) => key === request.nodeKey && joinedAt !== null);
    // Kubernetes vouches for a pod.
    if (known && !cluster.kubernetes) await this.#copies.check(known, request, from);
    const { name, address, roles, domain } = await this.#admissions.identify(request, from);
    const certificatePem = await this.#certify(name, request);
    await this.#memory.saved();
    return {
      ok: true,
      protocol: LINK_PROTOCOL,
      cluster: cluster.name,
      portBase: cluster.portBase,
      node: { name, address, roles: [...roles], domain },
      manager: server.environment.server,
      authorityPem: this.#identity.authorityPem,
      membershipKey: publicMembershipKeys(server.layout.authority),
      certificatePem,
      membership: membership.isPlaced ? membership.membershipOf(name) : null,
      isLinked: registry.node(name)?.state === "up" && server.isConnected(name),
      readyProcess: await this.readyProcessOf?.(name),
    };
  }

  async #certify(node: string, { serial, linkKey, nodeKey }: JoinRequest): Promise<string | null> {
    const { certificates, nodes, membership } = this.#parts;
    if (serial !== null && !certificates.revokedSerials.includes(serial)) return null;
    const request = { server: node, component: "node-agent", incarnation: "", publicKeyPem: linkKey } as const;
    const issued = await certificates.issue({ kind: "certify", ...request });
    if (nodes.get(node)?.key !== nodeKey) throw new JoinRefusal(`${node} was changed meanwhile`, "retry");
    if (certificates.giveTo(node, node, issued.serial)) membership.publishDirectory();
    return issued.certificatePem;
  }

  /** `redoubt up` creates the keys of the first host's nodes. */
  #noteLocalKeys(): void {
    const { nodes, server } = this.#parts;
    const { value } = this.#memory;
    for (const { name, key, joinedAt } of nodes.all) {
      const file = server.layout.localNodeKey(name);
      if (joinedAt !== null || !nodes.isHere(name) || !existsSync(file)) continue;
      try {
        const found = publicNodeKey(readFileSync(file, "utf8"));
        if (found === key) continue;
        value.localNodes = { ...value.localNodes, [name]: { ...value.localNodes?.[name], key: found } };
        this.#memory.changed();
      } catch {
        server.log.error({ file }, "a node key is damaged; remove the file and restart the cluster");
      }
    }
  }
}
