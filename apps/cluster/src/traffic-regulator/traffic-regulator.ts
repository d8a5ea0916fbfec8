/**
 * The traffic regulator's process: every request enters and every reply leaves through it. A single regulator becomes the primary at
 * once; with several, it starts as a backup (ADR 0026). This file wires the core to the client listener, the journal and the links.
 */

import { createTrafficRegulator, type TrafficRegulator } from "@redoubt/protocol";
import { openEvidenceVerifier } from "../adapters/certificates/index.ts";
import { compileExpression } from "../adapters/rule-language/index.ts";
import type { ServerEnvironment } from "../env.ts";
import { userIssuersSchema } from "../runtime/configuration/user-issuers.ts";
import { readableFiles } from "../runtime/data-layout.ts";
import { randomKeys } from "../runtime/random-keys.ts";
import type { ServerProcessHandlers } from "../runtime/server-process.ts";
import { type ComponentBasis, openComponent, secureRandom } from "../server-base/component.ts";
import { RegulatorBackup, type Turn } from "./backup.ts";
import { ClientDoor } from "./client-listener.ts";
import { readUserKeys } from "./end-users/user-keys.ts";
import { hasOthers, PrimaryRegulator } from "./primary.ts";
import { ServedVersions } from "./served-versions.ts";

const VERIFIERS_MAX = 64;

export async function runTrafficRegulator(environment: ServerEnvironment): Promise<void> {
  const basis = openComponent(environment);
  const { server, settings } = basis;
  let role: RegulatorBackup | PrimaryRegulator | undefined;
  const versions = new ServedVersions(basis, (application) => role?.loaded(application));
  const door = new ClientDoor({
    server,
    settings,
    current: () => versions.of(role?.applicationVersion),
    versions: () => versions.all.filter(({ regulated }) => !regulated.isCandidate),
    readUserKeys: () => readUserKeys(readableFiles(environment).userKey),
    userIssuers: userIssuersSchema.parse(JSON.parse(environment.settings.userIssuers ?? "[]")),
  });
  const dependencies = dependenciesOf(basis.hasher);
  const createCore = (): TrafficRegulator => {
    const { masters } = settings;
    return createTrafficRegulator(dependencies, { self: environment.server, masters, ...versions.forCore });
  };
  const links: ServerProcessHandlers = {
    onMessage: (from, message) => role?.onMessage(from, message),
    onControl: (from, message) => role?.onControl(from, message),
    onPeerGone: (peer) => {
      if (role instanceof RegulatorBackup) role.onPeerGone(peer);
    },
  };
  const reportHealth = () =>
    server.reportHealth(() => ({
      ...(role?.health ?? { ready: false, role: "backup", counters: {} }),
      applications: versions.hashes,
      processes: [],
    }));

  let turn: Turn | undefined;
  if (hasOthers(server)) {
    const backup = new RegulatorBackup({ server, door, createCore });
    role = backup;
    await server.open(links);
    reportHealth();
    turn = await backup.awaitTurn();
  }
  const known = new Set(versions.all);
  const effectsOf = (operation: string) => versions.effectsOf(operation);
  const primary = await PrimaryRegulator.start({ server, door, createCore, effectsOf, turn });
  role = primary;
  for (const version of versions.all) if (!known.has(version)) role.loaded(version.regulated);
  if (!turn) await server.open(links);
  if (!door.isOpen) await door.open();
  door.serve(role.desk);
  server.onStop(() => (primary.announceLeaving() ? door.handOver() : door.close()));
  if (!turn) reportHealth();
}

const dependenciesOf = (hasher: ComponentBasis["hasher"]): Parameters<typeof createTrafficRegulator>[0] => ({
  hasher,
  random: secureRandom,
  verifySignature: createSignatureCheck(),
  makeKey: randomKeys(),
  compileExpression,
});

/** Keys are parsed once; an execution server's key changes with every process. */
function createSignatureCheck() {
  const verifiers = new Map<string, ReturnType<typeof openEvidenceVerifier>>();
  return (publicKey: string, digest: string, signature: string): boolean => {
    if (!verifiers.has(publicKey)) {
      if (verifiers.size >= VERIFIERS_MAX) verifiers.clear();
      verifiers.set(publicKey, openEvidenceVerifier(publicKey));
    }
    return verifiers.get(publicKey)?.(Buffer.from(digest, "hex"), Buffer.from(signature, "hex")) ?? false;
  };
}
