/** The agent's part in a rotation: it brings its node towards the state that the manager names, and reports what is left. */
import { existsSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { generateEvidenceKeyPair } from "../adapters/certificates/index.ts";
import { bundleStamp, pemBlocks, pinsOf } from "../adapters/certificates/trust.ts";
import { tryOr } from "../adapters/try-or.ts";
import type { RotationProgress, RotationState } from "../runtime/calls/rotation-operations.ts";
import { readNodeFile, writeNodeFile } from "../runtime/configuration/node-file.ts";
import { dataLayout, TLS_FILES } from "../runtime/data-layout.ts";
import { replaceForServer } from "../runtime/identity-files.ts";
import { publicNodeKey } from "../runtime/joining/client.ts";
import { readMembership } from "../runtime/membership-file.ts";
import { textOrNull, writeSecretFiles } from "../adapters/disk/secret-files.ts";
import type { ServerProcess } from "../runtime/server-process.ts";
import type { AgentHost } from "./agent-host.ts";
import type { AgentIdentity } from "./agent-identity.ts";
import { writePrivate } from "./fetched-files.ts";
import type { ServerRunner } from "./server-runner.ts";
import type { Supplies } from "./supplies.ts";

export interface FollowerParts {
  readonly server: ServerProcess;
  readonly host: AgentHost;
  readonly identity: AgentIdentity;
  readonly supplies: Pick<Supplies, "fetchFiles">;
  readonly runners: ReadonlyMap<string, ServerRunner>;
  /** Updates the copies that separated servers read, and renews the certificates that are due. */
  readonly refresh: () => void;
}

export class RotationFollower {
  readonly #parts: FollowerParts;
  /** The console's process that was running when its restart was first asked for. */
  #oldConsole: { readonly restart: string; readonly incarnation: string } | undefined;

  constructor(parts: FollowerParts) {
    this.#parts = parts;
  }

  async follow({ trust, files, consoleRestart, nodeKey }: RotationState): Promise<RotationProgress> {
    const { server, host, supplies, refresh } = this.#parts;
    if (host.isJoined) await supplies.fetchFiles();
    else writeSecretFiles(server.environment.data, files);
    if (trust) this.#trust(trust);
    refresh();
    const nextNodeKey = nodeKey && (await this.#replaceNodeKey(nodeKey));
    const pending = [
      trust && this.#pendingTrust(trust),
      this.#pendingUserKey(),
      consoleRestart && this.#restartConsole(consoleRestart),
      nextNodeKey && "its new node key",
    ];
    return { pending: pending.find((each) => each) ?? null, nextNodeKey };
  }

  #trust({ authorities, membershipKeys }: NonNullable<RotationState["trust"]>): void {
    const { server, identity, runners } = this.#parts;
    const { data, node } = server.environment;
    identity.trust(authorities, membershipKeys);
    for (const { order } of runners.values()) {
      const file = join(server.layout.tls(node, order.server), TLS_FILES.authority);
      // A manager follows the authority's folder, and a server without the file gets it when it starts.
      if (order.component !== "configuration-manager" && (textOrNull(file) ?? authorities) !== authorities)
        replaceForServer(file, authorities);
    }
    const [joined, [pin]] = [readNodeFile(data), pinsOf(authorities)];
    if (joined && pin !== undefined && joined.pin !== pin) writeNodeFile(data, { ...joined, pin });
  }

  #pendingTrust({ authorities, membershipKeys }: NonNullable<RotationState["trust"]>): string | undefined {
    const { layout, environment, trustStamp } = this.#parts.server;
    if (trustStamp !== bundleStamp(authorities)) return "its agent's new certificate";
    const [inUse = ""] = pemBlocks(membershipKeys);
    const isSigned = tryOr(() => readMembership(layout.membership(environment.node), inUse), false) !== false;
    return isSigned ? undefined : "a membership list with the new signature";
  }

  #pendingUserKey(): string | undefined {
    const { server, runners } = this.#parts;
    const { layout, environment } = server;
    const stale = [...runners.values()].find(({ order, report }) => {
      const copy = textOrNull(dataLayout(layout.givenFiles(environment.node, order.server)).userKey);
      return report.pid !== null && copy !== null && copy !== textOrNull(layout.userKey);
    });
    return stale && `the user key of ${stale.order.server}`;
  }

  /** The console reads its secret when it starts. */
  #restartConsole(restart: string): string | undefined {
    const runner = this.#parts.runners.get("console");
    if (!runner) return undefined;
    const { incarnation, pid, state } = runner.report;
    if (this.#oldConsole?.restart !== restart) this.#oldConsole = { restart, incarnation };
    if (incarnation !== this.#oldConsole.incarnation || (pid === null && state !== "starting")) return undefined;
    runner.stop().catch(() => undefined);
    return "the restart of its console";
  }

  /** The new key is on disk before the manager hears of it, and takes the old one's place after the manager has stored it. */
  async #replaceNodeKey({ recorded, isDue }: NonNullable<RotationState["nodeKey"]>): Promise<string | null> {
    const { nodeKeyFile } = this.#parts.host;
    const next = `${nodeKeyFile}.next`;
    const { privateKeyPem } = await generateEvidenceKeyPair();
    if (isDue && !existsSync(next)) writePrivate(next, privateKeyPem);
    if (!existsSync(next)) return null;
    const key = publicNodeKey(readFileSync(next, "utf8"));
    if (key !== recorded) return key;
    renameSync(next, nodeKeyFile);
    return null;
  }
}
