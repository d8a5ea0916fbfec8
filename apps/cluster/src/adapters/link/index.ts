/**
 * One-way links between servers: mutual TLS 1.3, length-prefixed frames, and one write per peer per turn of the event
 * loop.
 */
export type { PeerIdentity } from "../certificates/index.ts";
export {
  CONNECTIONS_PER_PEER_MAX,
  LinkServer,
  type LinkServerOptions,
  listenForLinks,
} from "./link-server.ts";
export { PeerLinks, type PeerLinksOptions } from "./peer-links.ts";
export { revisionAt } from "./revision-probe.ts";
export { Revocations } from "./revocations.ts";
export { isLoopback, LINK_PROTOCOL, type LinkIdentity } from "./tls.ts";
