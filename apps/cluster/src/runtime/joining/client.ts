/** The node's side of the join port. Nothing is sent until the peer has proved to be a manager of the pinned authority. */
import { createPublicKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect, type TLSSocket } from "node:tls";
import { otherRevisionText } from "@redoubt/shared";
import {
  authorityPin,
  generateLinkKeyPair,
  openEvidenceSigner,
  parsePeerIdentity,
} from "../../adapters/certificates/index.ts";
import { parseClusterName } from "../../adapters/certificates/names.ts";
import { LINK_PROTOCOL } from "../../adapters/link/index.ts";
import { type Endpoint, endpointText } from "./addresses.ts";
import {
  connectionProof,
  howToReturn,
  JoinRefusal,
  type JoinRequest,
  joinReplySchema,
  REPLY_BYTES_MAX,
  readJsonLine,
  type Welcome,
} from "./protocol.ts";

const CONNECT_TIMEOUT_MS = 4_000;
const REPLY_TIMEOUT_MS = 20_000;

export interface CheckIn extends Pick<JoinRequest, "credential" | "name" | "address" | "serial" | "folder"> {
  /** Of the authority, or of both during a rotation. */
  readonly pin: string | readonly string[];
  /** Set if the node has been a member before. */
  readonly member?: { readonly cluster: string; readonly node: string; readonly isJoined: boolean } | undefined;
  /** The private node key. */
  readonly nodeKeyPem: string;
  readonly revokedSerials?: readonly string[] | undefined;
}

/** `privateKeyPem` belongs to the certificate, if there is a new one. */
export type CheckedIn = Welcome & { readonly privateKeyPem: string };

export const publicNodeKey = (keyPem: string): string =>
  createPublicKey(keyPem).export({ type: "spki", format: "pem" }).toString();

/** Nothing proves what the peer's authority claims, so this only chooses the refusal. */
function memberRefusal(socket: TLSSocket, manager: Endpoint, { pin, member }: CheckIn): JoinRefusal | undefined {
  const raw = socket.getPeerCertificate(true).issuerCertificate?.raw;
  if (!member || !raw) return undefined;
  const isPinned = [pin].flat().includes(authorityPin(raw));
  if (isPinned === (parseClusterName(new X509Certificate(raw)) === member.cluster)) return undefined;
  if (isPinned)
    return new JoinRefusal(`this folder is ${member.node} of another cluster; choose an empty one with --data`);
  return new JoinRefusal(
    `${endpointText(manager)} has another certificate authority than this host knows: the cluster's secrets were rotated while this host was down, or it was restored, or that is an impostor. Nothing was sent to it. If redoubt secret show lists this host, ${howToReturn(member.node, member.isJoined)}`,
    "rotated",
  );
}

/** Why the peer is not a manager of the pinned authority; undefined if it is. */
function peerProblem(socket: TLSSocket, { pin, revokedSerials = [] }: CheckIn): string | undefined {
  const { raw, issuerCertificate } = socket.getPeerCertificate(true);
  const other = "has another certificate authority than expected: it belongs to another cluster, or is an impostor";
  if (!issuerCertificate?.raw || ![pin].flat().includes(authorityPin(issuerCertificate.raw))) return other;
  const [leaf, authority] = [new X509Certificate(raw), new X509Certificate(issuerCertificate.raw)];
  if (!leaf.verify(authority.publicKey)) return other;
  const parsed = parsePeerIdentity(leaf, parseClusterName(authority) ?? "");
  if (!parsed.ok || parsed.identity.component !== "configuration-manager") return "is not a configuration manager";
  if (revokedSerials.includes(parsed.identity.serial)) return "has a revoked certificate";
  if (Date.now() < Date.parse(leaf.validFrom) || Date.now() >= parsed.expiresAtMs)
    return `has a certificate that is valid from ${leaf.validFrom} to ${leaf.validTo}, but this host's clock shows ${new Date().toUTCString()}`;
  return undefined;
}

async function exchange(manager: Endpoint, checkIn: CheckIn): Promise<CheckedIn> {
  const { nodeKeyPem, credential, name, address, serial } = checkIn;
  const { privateKeyPem, publicKeyPem: linkKey } = await generateLinkKeyPair();
  // A joining host has only the pin, so peerProblem verifies the chain.
  const socket = connect({
    host: manager.address,
    port: manager.port,
    minVersion: "TLSv1.3",
    rejectUnauthorized: false,
  });
  const timeOut = (): void => void socket.destroy(new Error("no answer in time"));
  let timer = setTimeout(timeOut, CONNECT_TIMEOUT_MS);
  socket.on("error", () => undefined);
  try {
    await once(socket, "secureConnect");
    const refusal = memberRefusal(socket, manager, checkIn);
    if (refusal) throw refusal;
    const problem = peerProblem(socket, checkIn);
    if (problem !== undefined) throw new JoinRefusal(`${endpointText(manager)} ${problem}. Nothing was sent to it`);
    clearTimeout(timer);
    timer = setTimeout(timeOut, REPLY_TIMEOUT_MS);
    const proof = openEvidenceSigner(nodeKeyPem)(connectionProof(socket)).toString("hex");
    const nodeKey = publicNodeKey(nodeKeyPem);
    const request: JoinRequest = {
      nodeKey,
      proof,
      linkKey,
      serial,
      protocol: LINK_PROTOCOL,
      credential,
      name,
      address,
      folder: checkIn.folder,
    };
    socket.write(`${JSON.stringify(request)}\n`);
    const reply = joinReplySchema.parse(await readJsonLine(socket, REPLY_BYTES_MAX));
    if (!reply.ok) throw new JoinRefusal(reply.message, reply.code);
    if (reply.protocol !== LINK_PROTOCOL) throw new JoinRefusal(otherRevisionText("the active manager"));
    return { ...reply, privateKeyPem };
  } catch (error) {
    if (error instanceof JoinRefusal) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    throw new JoinRefusal(`no manager answers at ${endpointText(manager)} (${code ?? message})`, "retry");
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** Tries the managers in turn, because only the active one listens. Rejects with a JoinRefusal. */
export async function checkInAt(managers: readonly Endpoint[], checkIn: CheckIn): Promise<CheckedIn> {
  const refusals: JoinRefusal[] = [];
  for (const manager of new Map(managers.map((each) => [endpointText(each), each])).values()) {
    try {
      return await exchange(manager, checkIn);
    } catch (error) {
      if (!(error instanceof JoinRefusal) || error.code === "removed" || error.code === "copy") throw error;
      refusals.push(error);
    }
  }
  const texts = refusals.map(({ message }) => message).join("; ");
  const final = refusals.find(({ code }) => code === "rotated") ?? refusals.find(({ code }) => code !== "retry");
  throw final ?? new JoinRefusal(texts || "no manager is known", "retry");
}
