/**
 * The exchange on the manager's join port: one line of JSON each way, over TLS 1.3. A node that has no valid certificate
 * proves its node key by signing keying material of the connection, so the proof is useless on any other connection.
 */
import type { TLSSocket } from "node:tls";
import { type MembershipMessage, SERVER_COMPONENTS } from "@redoubt/shared";
import { z } from "zod";
import { ADDRESS_EXPECTED, isAdvertisable } from "./addresses.ts";

export const REQUEST_BYTES_MAX = 16 * 1024;
export const REPLY_BYTES_MAX = 4 * 1024 * 1024;
/** The credential that `redoubt node invite` issues. */
export const INVITATION = "invitation";

const JOURNALS_MAX = 64;
const key = z.string().max(512);

export const joinRequestSchema = z.object({
  nodeKey: key,
  /** Hexadecimal signature of {@link connectionProof}. */
  proof: z.string().max(128),
  /** The key to certify, if a certificate is issued. */
  linkKey: key,
  /** Of the node's certificate; null if it has none that is valid. */
  serial: z.string().max(64).nullable(),
  protocol: z.string().max(32),
  /** Needed only while the manager does not know the node key. */
  credential: z.object({ method: z.string().max(32), secret: z.string().max(8_192) }).optional(),
  name: z.string().max(63).optional(),
  /** Omitted, it stays as recorded. */
  address: z.string().refine(isAdvertisable, ADDRESS_EXPECTED).optional(),
  /** What a joined host's folder holds, by which the manager tells it from a copy. */
  folder: z
    .object({
      address: z.string().refine(isAdvertisable, ADDRESS_EXPECTED),
      /** Its agent is not running, and is about to start. */
      isStarting: z.boolean(),
      /** The revisions of its journals' stamps, by server. */
      journals: z
        .record(z.string().regex(/^[\w-]{1,40}$/), z.number())
        .refine((journals) => Object.keys(journals).length <= JOURNALS_MAX, `expected at most ${JOURNALS_MAX}`),
    })
    .optional(),
});
export type JoinRequest = z.infer<typeof joinRequestSchema>;

const welcomeSchema = z.object({
  ok: z.literal(true),
  protocol: z.string().optional(),
  cluster: z.string(),
  portBase: z.number().int(),
  node: z.object({
    name: z.string(),
    address: z.string(),
    roles: z.array(z.enum(SERVER_COMPONENTS)),
    domain: z.string(),
  }),
  manager: z.string(),
  authorityPem: z.string(),
  membershipKey: z.string(),
  /** Null if the node's certificate is still good. */
  certificatePem: z.string().nullable(),
  /** Null before the first placement. */
  membership: z.custom<MembershipMessage | null>((value) => typeof value === "object"),
  /** Links between the manager and the node's agent work in both directions. */
  isLinked: z.boolean(),
  /** For a pod: the incarnation of its server, if that is up and has caught up. */
  readyProcess: z.string().optional(),
});
export type Welcome = z.infer<typeof welcomeSchema>;

/**
 * `retry`: the manager cannot decide at present. `copy`: the folder is a copy of a host's. `locked-out`: the node was down
 * during a rotation. `rotated`: the node supposes that, because the peer has another authority with its cluster's name.
 */
const refusalCode = z.enum(["refused", "removed", "retry", "copy", "locked-out", "rotated"]);

export const joinReplySchema = z.discriminatedUnion("ok", [
  welcomeSchema,
  z.object({ ok: z.literal(false), code: refusalCode, message: z.string() }),
]);
export type JoinReply = z.infer<typeof joinReplySchema>;

/** Its message is shown to the operator of the joining host. */
export class JoinRefusal extends Error {
  readonly code: z.infer<typeof refusalCode>;

  constructor(message: string, code: JoinRefusal["code"] = "refused") {
    super(message);
    this.name = "JoinRefusal";
    this.code = code;
  }
}

/** For a node that was locked out by a rotation. A joined host keeps its data, but the first host's folder cannot join. */
export const howToReturn = (node: string, isJoined: boolean): string =>
  isJoined
    ? `run redoubt node invite ${node} on a manager's host, and then, in the data folder of ${node}, redoubt down and the redoubt join command that it prints (see docs/security/rotation.md#a-host-that-was-down)`
    : `run redoubt node remove ${node} on a manager's host, and join the host under a new name with an empty data folder (see docs/security/rotation.md#a-host-that-was-down)`;

/** The same on both ends of one connection, and on no other (RFC 8446, section 7.5). */
export const connectionProof = (socket: TLSSocket): Buffer =>
  socket.exportKeyingMaterial(32, "EXPERIMENTAL redoubt node key", Buffer.alloc(0));

/** Rejects if the line is too long or is not JSON, or the connection closes first. */
export function readJsonLine(socket: TLSSocket, bytesMax: number): Promise<unknown> {
  return new Promise<string>((resolve, reject) => {
    const pieces: Buffer[] = [];
    let bytes = 0;
    const take = (piece: Buffer): void => {
      const end = piece.indexOf("\n");
      pieces.push(end < 0 ? piece : piece.subarray(0, end));
      bytes += piece.length;
      if (end < 0 && bytes <= bytesMax) return;
      socket.off("data", take);
      if (bytes > bytesMax) reject(new Error(`a message of more than ${bytesMax} bytes`));
      else resolve(Buffer.concat(pieces).toString("utf8"));
    };
    socket.on("data", take).once("error", reject);
    socket.once("close", () => reject(new Error("the connection was closed")));
  }).then((line) => JSON.parse(line) as unknown);
}

const TOKEN = /^rdj1\.([0-9a-f]{64})\.([\w-]{43})$/;

export const joinToken = (pin: string, secret: string): string => `rdj1.${pin}.${secret}`;

export function parseJoinToken(text: string): { readonly pin: string; readonly secret: string } | undefined {
  const [, pin, secret] = TOKEN.exec(text.trim()) ?? [];
  return pin === undefined || secret === undefined ? undefined : { pin, secret };
}
