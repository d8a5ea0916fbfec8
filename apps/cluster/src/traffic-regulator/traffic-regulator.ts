/**
 * The traffic regulator's process: every request enters and every reply leaves through it. A single regulator becomes the primary at
 * once; with several, it starts as a standby (ADR 0026). This file wires the core to the client listener, the journal and the links.
 */

import { createTrafficRegulator, type TrafficRegulator } from "@redoubt/protocol";
import type { WebhookSecretsMessage } from "@redoubt/shared";
import { openEvidenceVerifier } from "../adapters/certificates/index.ts";
import { compileExpression } from "../adapters/rule-language/index.ts";
import type { ServerEnvironment } from "../env.ts";
import { idempotencyWindowOf } from "../runtime/configuration/idempotency-window.ts";
import { userIssuersSchema } from "../runtime/configuration/user-issuers.ts";
import { readableFiles } from "../runtime/data-layout.ts";
import { randomKeys } from "../runtime/random-keys.ts";
import type { HealthPart, ServerProcessHandlers } from "../runtime/server-process.ts";
import { type ComponentBasis, openComponent, secureRandom } from "../server-base/component.ts";
import { ClientListener } from "./client-listener.ts";
import { followUserKeys, keyDeriver } from "./end-users/user-keys.ts";
import { hasOthers, PrimaryRegulator } from "./primary.ts";
import { RegulatorPeers } from "./regulator-peers.ts";
import { ServedVersions } from "./served-versions.ts";
import { RegulatorStandby, type Takeover } from "./standby.ts";
import { startTracing, type Tracing } from "./tracing/start-tracing.ts";

const VERIFIERS_MAX = 64;

type Role = RegulatorStandby | PrimaryRegulator;

export async function runTrafficRegulator(environment: ServerEnvironment): Promise<void> {
  const basis = openComponent(environment);
  const { server, settings } = basis;
  let role: Role | undefined;
  const versions = new ServedVersions(basis, (application) => role?.loaded(application));
  const readUserKeys = followUserKeys(readableFiles(environment).userKey, 10);
  const listener: ClientListener = new ClientListener({
    server,
    settings,
    hostAddress: environment.address,
    clientOf: (digest) => (role instanceof RegulatorStandby ? role.clientOf(digest) : undefined),
    current: () => versions.of((role instanceof RegulatorStandby && peers.primaryVersion) || role?.applicationVersion),
    versions: () => versions.all.filter(({ regulated }) => !regulated.isCandidate),
    readUserKeys,
    userIssuers: userIssuersSchema.parse(JSON.parse(environment.settings.userIssuers ?? "[]")),
  });
  const tracing = traceRequests(server, listener, versions, () => role);
  const dependencies = { ...dependenciesOf(basis.hasher), deriveKey: keyDeriver(readUserKeys) };
  const createCore = (): TrafficRegulator => {
    const { masters } = settings;
    const windowMs = idempotencyWindowOf(environment.settings);
    const configurationVersionMin = Number(environment.settings.configurationVersionMin ?? 0);
    const own = { self: environment.server, masters, windowMs, configurationVersionMin };
    return createTrafficRegulator(dependencies, { ...own, ...versions.forCore });
  };
  let takeover: Takeover | undefined;
  const peers = new RegulatorPeers({
    server,
    listener,
    status: () =>
      role && !(takeover && role instanceof RegulatorStandby) ? role.status : { role: "claiming", epoch: 0 },
  });
  const links = linkHandlers(
    peers,
    () => role,
    (secrets) => {
      listener.webhooks.take(secrets);
      server.healthChanged();
    },
  );
  const reportHealth = () => server.reportHealth(() => healthOf(role, versions, listener, tracing));

  if (hasOthers(server)) {
    const standby = new RegulatorStandby({ server, listener, peers, createCore });
    role = standby;
    await server.open(links);
    peers.start();
    reportHealth();
    server.onStop(async () => (peers.isAcrossHosts && role === standby ? peers.leave() : undefined));
    takeover = await standby.awaitTakeover();
    listener.hold();
    peers.beat();
  }
  const known = new Set(versions.all);
  const effectsOf = (operation: string) => versions.effectsOf(operation);
  const onReady = (): void => {
    listener.flushIfReady();
    peers.beat();
  };
  const primary = await PrimaryRegulator.start({ server, listener, createCore, effectsOf, onReady, takeover });
  role = primary;
  for (const version of versions.all) if (!known.has(version)) role.loaded(version.regulated);
  if (!takeover) {
    await server.open(links);
    await listener.open();
  }
  listener.serve(primary);
  server.onStop(() => {
    if (peers.isAcrossHosts) return peers.leave();
    return primary.announceLeaving() ? listener.handOver() : listener.close();
  });
  if (takeover) return;
  peers.start();
  reportHealth();
}

function traceRequests(
  server: ComponentBasis["server"],
  listener: ClientListener,
  versions: ServedVersions,
  role: () => Role | undefined,
): Tracing | undefined {
  const tracing = startTracing(server, {
    isOperation: (name) => versions.all.some(({ regulated }) => regulated.operationOf(name) !== undefined),
    readHops(requestId, take) {
      const current = role();
      if (current instanceof PrimaryRegulator) current.readHops(requestId, take);
      else take(undefined);
    },
  });
  listener.tracer = tracing?.tracer;
  return tracing;
}

function healthOf(
  role: Role | undefined,
  versions: ServedVersions,
  { webhooks }: ClientListener,
  tracing: Tracing | undefined,
): HealthPart {
  const health = role?.health ?? { ready: false, role: "backup", counters: {} };
  const counters = {
    ...health.counters,
    ...tracing?.counters,
    ...(versions.hasWebhooks && { webhookSecrets: webhooks.secretsVersion }),
  };
  const refused = versions.hasWebhooks && { refusedWebhooks: webhooks.refusals.report(Date.now()) };
  return { ...health, ...refused, counters, applications: versions.hashes, processes: [] };
}

function linkHandlers(
  peers: RegulatorPeers,
  role: () => Role | undefined,
  takeSecrets: (secrets: WebhookSecretsMessage) => void,
): ServerProcessHandlers {
  return {
    onMessage: (from, message) => {
      if (message.kind === "primaryIs") peers.takeLease(message.server, message.epoch);
      role()?.onMessage(from, message);
    },
    onControl: (from, message) => {
      if (message.kind === "webhookSecrets") takeSecrets(message);
      else if (!peers.take(from.server, message)) role()?.onControl(from, message);
    },
    onPeerGone: (peer) => {
      peers.connectionClosed(peer);
      const current = role();
      if (current instanceof RegulatorStandby) current.onPeerGone(peer);
    },
  };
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
