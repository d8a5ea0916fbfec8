/**
 * The agent's certificates, and its servers'. They come from the manager over the links. When those do not work, the
 * agent checks in at the join port with its node key. It never opens the certificate authority.
 */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { CertificateMessage, CertifyMessage, MembershipMessage } from "@redoubt/shared";
import { generateLinkKeyPair } from "../adapters/certificates/index.ts";
import { pinsOf } from "../adapters/certificates/trust.ts";
import { TLS_FILES } from "../runtime/data-layout.ts";
import { writeKeys } from "../runtime/identity-files.ts";
import { identityAge } from "../runtime/identity-renewal.ts";
import { checkInAt } from "../runtime/joining/client.ts";
import { knownManagers } from "../runtime/joining/known-managers.ts";
import { JoinRefusal } from "../runtime/joining/protocol.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { AgentHost } from "./agent-host.ts";
import { writePrivate } from "./fetched-files.ts";
import { folderClaim } from "./folder-claim.ts";

const CERTIFY_RETRY_MS = 250;
/** A node of the first host keeps its links when it is removed, and learns of it only by checking in. */
const CHECK_IN_MS = 60_000;

export interface IdentityListener {
  readonly onMembership: (membership: MembershipMessage) => void;
  readonly onRemoved: () => void;
}

/** Two servers of a node may start in the same millisecond, so an incarnation alone does not identify a process. */
const processName = ({ server, incarnation }: { server: string; incarnation: string }): string =>
  `${server} ${incarnation}`;

export class AgentIdentity {
  authorityPem: string;
  membershipKey: string;
  readonly #server: ServerProcess;
  readonly #host: AgentHost;
  readonly #folder: string;
  readonly #asked = new Map<string, (message: CertificateMessage) => void>();
  #isRenewing = false;
  #isCheckingIn = false;
  #checkedInAtMs = Number.NEGATIVE_INFINITY;

  constructor(server: ServerProcess, host: AgentHost) {
    this.#server = server;
    this.#host = host;
    this.#folder = server.layout.tls(server.environment.node, server.environment.server);
    this.authorityPem = readFileSync(join(this.#folder, TLS_FILES.authority), "utf8");
    this.membershipKey = readFileSync(join(this.#folder, "membership-key.pem"), "utf8");
  }

  /** Replaces the trust bundle and the keys that verify memberships. */
  trust(authorityPem: string, membershipKey: string): void {
    if (membershipKey !== this.membershipKey) writePrivate(join(this.#folder, "membership-key.pem"), membershipKey);
    this.membershipKey = membershipKey;
    if (authorityPem !== this.authorityPem) writePrivate(join(this.#folder, TLS_FILES.authority), authorityPem);
    this.authorityPem = authorityPem;
    this.#server.identityChanged();
  }

  get isExpired(): boolean {
    return (identityAge(this.#folder) ?? "ended") === "ended";
  }

  take(message: CertificateMessage): void {
    this.#asked.get(processName(message))?.(message);
  }

  /** Retries the request to the manager until it is answered or no longer wanted. */
  certify(
    question: Omit<CertifyMessage, "kind">,
    isWanted: () => boolean,
  ): Promise<{ certificatePem: string; serial: string }> {
    const asked = processName(question);
    return new Promise((resolve, reject) => {
      const end = (): void => {
        clearInterval(timer);
        this.#asked.delete(asked);
      };
      const ask = (): void => {
        if (!isWanted()) {
          end();
          reject(new Error(`${question.server} is no longer configured to run as requested`));
          return;
        }
        for (const peer of this.#server.peers)
          if (peer.component === "configuration-manager")
            this.#server.send(peer.server, { kind: "certify", ...question });
      };
      const timer: NodeJS.Timeout = setInterval(ask, CERTIFY_RETRY_MS);
      this.#asked.set(asked, (message) => {
        end();
        resolve(message);
      });
      ask();
    });
  }

  /** Called periodically. Renews the certificate a third of the way through its lifetime. */
  async keep(listener: IdentityListener): Promise<void> {
    const { manager } = this.#server;
    const isCutOff = manager === undefined || !this.#server.isConnected(manager);
    const isDue = performance.now() - this.#checkedInAtMs > CHECK_IN_MS;
    if (this.isExpired || (this.#host.hasOthers && (isCutOff || isDue))) await this.checkIn(listener);
    const isOld = (): boolean => identityAge(this.#folder) === "old";
    if (isOld()) await this.renew(isOld);
  }

  async renew(isWanted: () => boolean): Promise<void> {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    try {
      const { server, incarnation } = this.#server.environment;
      const keys = await generateLinkKeyPair();
      const question = { server, component: "node-agent", incarnation, publicKeyPem: keys.publicKeyPem } as const;
      const { certificatePem } = await this.certify(question, isWanted);
      writeKeys(this.#folder, keys.privateKeyPem, certificatePem);
      this.#server.identityChanged();
    } finally {
      this.#isRenewing = false;
    }
  }

  /** Finds the active manager, and gets the current membership and, if needed, a certificate. Never rejects. */
  async checkIn(listener?: IdentityListener): Promise<void> {
    if (this.#isCheckingIn) return;
    this.#isCheckingIn = true;
    const { log, environment } = this.#server;
    try {
      const directory = this.#server.storedDirectory;
      const own = this.isExpired ? undefined : readFileSync(join(this.#folder, TLS_FILES.certificate));
      const { certificatePem, privateKeyPem, membership } = await checkInAt(knownManagers(directory, this.#host), {
        pin: pinsOf(this.authorityPem),
        member: { cluster: environment.cluster, node: environment.node, isJoined: this.#host.isJoined },
        nodeKeyPem: readFileSync(this.#host.nodeKeyFile, "utf8"),
        serial: own ? new X509Certificate(own).serialNumber : null,
        folder: folderClaim(this.#server.environment.data, false),
        revokedSerials: directory?.revokedSerials,
      });
      if (certificatePem !== null) {
        writeKeys(this.#folder, privateKeyPem, certificatePem);
        this.#server.identityChanged();
        log.warn("the certificate had expired or was revoked, and the manager replaced it");
      }
      if (listener) this.#checkedInAtMs = performance.now();
      if (membership) listener?.onMembership(membership);
    } catch (error) {
      if (error instanceof JoinRefusal && error.code === "removed") listener?.onRemoved();
      else log.warn({ error: error instanceof Error ? error.message : error }, "could not check in with the manager");
    } finally {
      this.#isCheckingIn = false;
    }
  }
}
