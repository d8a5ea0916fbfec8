/** Finds out from a handshake alone which protocol revision a process speaks, so it works with every release. */
import { once } from "node:events";
import { connect } from "node:tls";
import {
  isOfOtherRevision,
  LINK_PROTOCOL,
  type LinkIdentity,
  NO_COMMON_REVISION,
  secureContextOptions,
} from "./tls.ts";

const TIMEOUT_MS = 5_000;

/** Undefined if no process of this cluster answers there. */
export async function revisionAt(
  { address, port }: { readonly address: string; readonly port: number },
  identity: LinkIdentity,
): Promise<"same" | "other" | undefined> {
  const socket = connect({
    host: address,
    port,
    ...secureContextOptions(identity),
    ALPNProtocols: [LINK_PROTOCOL, NO_COMMON_REVISION],
    // A certificate names a server, not a host.
    checkServerIdentity: () => undefined,
  });
  socket.on("error", () => undefined);
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(TIMEOUT_MS) });
    return isOfOtherRevision(socket) ? "other" : "same";
  } catch {
    return undefined;
  } finally {
    socket.destroy();
  }
}
