import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { useScratch } from "../testing/scratch.test-support.ts";
import { createTestAuthority, type TestAuthority, type TestIdentity } from "../testing/test-authority.ts";
import { waitUntil } from "../testing/wait.ts";
import {
  type LinkServer,
  type LinkServerOptions,
  listenForLinks,
  type PeerIdentity,
  PeerLinks,
  type PeerLinksOptions,
  revisionAt,
} from "./index.ts";
import { NO_COMMON_REVISION, secureContextOptions } from "./tls.ts";

const ADDRESS = "127.0.1.2";
const scratch = useScratch();
let authority: TestAuthority;
const cleanUps: (() => Promise<void>)[] = [];

beforeEach(async () => {
  authority = await createTestAuthority(join(scratch.path, "ca"));
});

afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

function withAuthority(identity: TestIdentity) {
  return { ...identity, authorityPem: authority.certificatePem };
}

interface Received {
  readonly server: LinkServer;
  readonly frames: { readonly peer: PeerIdentity; readonly text: string }[];
  readonly violations: { readonly peer: PeerIdentity | undefined; readonly reason: string }[];
  readonly connected: string[];
  readonly disconnected: string[];
}

async function listen(options: Partial<LinkServerOptions> = {}): Promise<Received> {
  const received = { frames: [], violations: [], connected: [], disconnected: [] } as Omit<Received, "server">;
  const server = await listenForLinks({
    clusterName: "test",
    address: ADDRESS,
    port: 0,
    identity: withAuthority(await authority.identity("state-replica", "state-replica-1")),
    onFrame: (peer, frame) => received.frames.push({ peer, text: frame.toString("latin1") }),
    onViolation: (peer, reason) => received.violations.push({ peer, reason }),
    onPeerConnected: (peer) => received.connected.push(peer.server),
    onPeerDisconnected: (peer) => received.disconnected.push(peer.server),
    ...options,
  });
  cleanUps.push(() => server.close());
  return { server, ...received };
}

function dialTo(port: number, component = "state-replica", server = "state-replica-1") {
  return new Map([[server, { address: ADDRESS, port, component }]]);
}

async function links(options: Partial<PeerLinksOptions> = {}) {
  const violations: string[] = [];
  const events: string[] = [];
  const peers = new PeerLinks({
    clusterName: "test",
    identity: withAuthority(await authority.identity("execution-server", "execution-server-1")),
    onViolation: (_peer, reason) => violations.push(reason),
    onPeerConnected: (peer) => events.push(`+${peer.server}`),
    onPeerDisconnected: (peer) => events.push(`-${peer.server}`),
    ...options,
  });
  cleanUps.push(() => peers.close());
  return { peers, violations, events };
}

describe.each([[["redoubt/999", NO_COMMON_REVISION]], [[NO_COMMON_REVISION]], [undefined]])(
  "a peer that offers the protocols %j",
  (protocols) => {
    const identityOf = async (...name: Parameters<TestAuthority["identity"]>) =>
      withAuthority(await authority.identity(...name));
    const offered = protocols && { ALPNProtocols: protocols };

    it("is refused by name, without a violation, and none of its frames is read", async () => {
      const refused: string[] = [];
      const { server, frames, violations } = await listen({ onOtherRevision: (peer) => refused.push(peer.server) });
      const own = secureContextOptions(await identityOf("node-agent", "node-2"));
      const socket = connectTls({ host: ADDRESS, port: server.port, ...own, ...offered, rejectUnauthorized: false });
      socket
        .on("error", () => undefined)
        .resume()
        .write(Buffer.of(1, 0, 0, 0, 7));
      await new Promise((resolve) => socket.once("close", resolve));
      expect({ refused, frames, violations }).toEqual({ refused: ["node-2"], frames: [], violations: [] });
    });

    it("is sent nothing, and a probe tells it from a peer of this revision and from none", async () => {
      const identity = await identityOf("state-replica", "state-replica-1");
      const received: Buffer[] = [];
      const other = createTlsServer({ ...secureContextOptions(identity), ...offered }, (socket) =>
        socket.on("error", () => undefined).on("data", (bytes: Buffer) => received.push(bytes)),
      );
      await once(other.listen(0, ADDRESS), "listening");
      const { port } = other.address() as AddressInfo;
      const { peers, events, violations } = await links();
      peers.setPeers(dialTo(port));
      peers.send("state-replica-1", Buffer.from("unsent"));
      await waitUntil(() => peers.statistics.dials > 1, "a second attempt");
      expect({ received, events, violations }).toEqual({ received: [], events: [], violations: [] });
      expect(await revisionAt({ address: ADDRESS, port }, identity)).toBe("other");
      expect(await revisionAt({ address: ADDRESS, port: (await listen()).server.port }, identity)).toBe("same");
      other.close();
      expect(await revisionAt({ address: ADDRESS, port }, identity)).toBeUndefined();
    });
  },
);

describe("links between hosts", () => {
  it("replace a connection that drops everything silently, and keep one whose receiver is only paused", async () => {
    const [{ server, frames }, paused] = [await listen(), await listen()];
    const sockets: Socket[] = [];
    const network = createServer((near) => {
      const far = connect(server.port, ADDRESS);
      sockets.push(
        near.on("error", () => undefined),
        far.on("error", () => undefined),
      );
      near.pipe(far).pipe(near);
    });
    await once(network.listen(0, ADDRESS), "listening");
    cleanUps.push(async () => {
      for (const socket of sockets) socket.destroy();
      network.close();
    });
    const [cut, waiting] = [await links({ stallTimeoutMs: 1_000 }), await links({ stallTimeoutMs: 1_000 })];
    cut.peers.setPeers(dialTo((network.address() as AddressInfo).port));
    waiting.peers.setPeers(dialTo(paused.server.port));
    paused.server.pause();
    waiting.peers.send("state-replica-1", Buffer.from("unread"));
    await waitUntil(() => waiting.events.length === 1, "the connection to the paused receiver");
    cut.peers.send("state-replica-1", Buffer.from("before"));
    await waitUntil(() => frames.length === 1, "the first frame");
    for (const socket of sockets) socket.unpipe().pause();
    await waitUntil(() => cut.events.includes("-state-replica-1"), "the stalled connection to be closed");
    cut.peers.send("state-replica-1", Buffer.from("after"));
    await waitUntil(() => frames.length === 2, "a frame on a new connection");
    expect([waiting.events, waiting.violations, cut.violations]).toEqual([["+state-replica-1"], [], []]);
  });
});

describe("links", () => {
  it("deliver frames in order, with the name the sender's certificate proves", async () => {
    const { server, frames } = await listen();
    const { peers, events } = await links();
    peers.setPeers(dialTo(server.port));
    for (let index = 0; index < 1_000; index++)
      expect(peers.send("state-replica-1", Buffer.from(`frame ${index}`))).toBe(true);
    await waitUntil(() => frames.length === 1_000, "all frames");
    expect(frames.map(({ text }) => text)).toEqual(Array.from({ length: 1_000 }, (_, index) => `frame ${index}`));
    expect(frames[0]?.peer).toMatchObject({ component: "execution-server", server: "execution-server-1" });
    expect(frames[0]?.peer.serial).toMatch(/^[0-9A-F]{32}$/);
    expect(events).toEqual(["+state-replica-1"]);
  });

  it.each([false, true])(
    "let other work run during a backlog, and lose no frame (backpressure: %s)",
    async (pauses) => {
      const [texts, turns, now]: [string[], number[], () => number] = [[], [], performance.now.bind(performance)];
      // Each frame seems to take 40 ms.
      const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + 40 * texts.length);
      onTestFinished(() => clock.mockRestore());
      const { server, disconnected } = await listen({
        onFrame: (_, frame) => {
          const count = texts.push(frame.toString());
          setImmediate(() => turns.push(texts.length - count));
          if (!pauses || count % 7 !== 0) return;
          server.pause();
          process.nextTick(() => server.resume());
        },
      });
      const { peers } = await links();
      peers.setPeers(dialTo(server.port));
      const sent = Array.from({ length: 60 }, (_, index) => `${index}`.repeat(300));
      for (const text of sent) peers.send("state-replica-1", Buffer.from(text));
      await waitUntil(() => texts.length > 0, "the first frame");
      await peers.close();
      await waitUntil(() => disconnected.length === 1, "the end of the connection");
      expect(texts).toEqual(sent);
      expect(Math.max(...turns)).toBeLessThan(3);
    },
  );

  it("send all frames of a turn in one write", async () => {
    const { server, frames } = await listen();
    const { peers } = await links();
    peers.setPeers(dialTo(server.port));
    peers.send("state-replica-1", Buffer.from("first"));
    await waitUntil(() => frames.length === 1, "the first frame");
    const before = peers.statistics.writes;
    for (let index = 0; index < 500; index++) peers.send("state-replica-1", Buffer.alloc(100));
    await waitUntil(() => frames.length === 501, "all frames");
    expect(peers.statistics.writes - before).toBe(1);
    expect(peers.statistics).toMatchObject({ framesOut: 501, bytesOut: 501 * 104 - 95, connectedPeers: 1 });
    await waitUntil(() => peers.statistics.pendingBytes === 0, "nothing pending");
    expect(server.statistics).toMatchObject({ framesIn: 501, bytesIn: 501 * 104 - 95, connections: 1 });
  });

  it("carry frames of any size up to the limit, and refuse to send a longer one", async () => {
    const { server, frames } = await listen({ frameBytesMax: 3_000_000 });
    const { peers } = await links({ frameBytesMax: 3_000_000 });
    peers.setPeers(dialTo(server.port));
    const sizes = [1, 65_531, 65_532, 65_533, 3_000_000, 7];
    for (const size of sizes) peers.send("state-replica-1", Buffer.alloc(size, size & 255));
    await waitUntil(() => frames.length === sizes.length, "all frames");
    expect(frames.map(({ text }) => text.length)).toEqual(sizes);
    expect(() => peers.send("state-replica-1", Buffer.alloc(3_000_001))).toThrow("frame is 3000001 bytes long");
    expect(() => peers.send("state-replica-1", Buffer.alloc(0))).toThrow("frame is 0 bytes long");
    expect(peers.send("state-replica-9", Buffer.alloc(1))).toBe(false);
    expect(peers.statistics.unaddressedFrames).toBe(1);
  });

  it("reconnect after the peer restarts, on the same or another port", async () => {
    const first = await listen();
    const { peers, events } = await links();
    const { port } = first.server;
    peers.setPeers(dialTo(port));
    peers.send("state-replica-1", Buffer.from("one"));
    await waitUntil(() => first.frames.length === 1, "the first frame");
    await first.server.close();
    await waitUntil(() => events.length === 2, "the disconnection");
    peers.send("state-replica-1", Buffer.from("two"));
    await waitUntil(() => peers.statistics.dials >= 3, "some dials in vain");
    const second = await listen({ port });
    await waitUntil(() => second.frames.length === 1, "the second frame");
    const third = await listen();
    peers.setPeers(dialTo(third.server.port));
    peers.send("state-replica-1", Buffer.from("three"));
    await waitUntil(() => third.frames.length === 1, "the third frame");
    expect([second.frames[0]?.text, third.frames[0]?.text]).toEqual(["two", "three"]);
  });

  it("do not dial, and arm no timer, when there is nothing to send", async () => {
    const { server, frames, disconnected } = await listen();
    const { peers, events } = await links();
    peers.setPeers(dialTo(server.port));
    expect(peers.statistics.dials).toBe(0);
    peers.send("state-replica-1", Buffer.from("one"));
    await waitUntil(() => frames.length === 1, "the frame");
    server.disconnect("execution-server-1");
    await waitUntil(() => events.length === 2 && disconnected.length === 1, "the disconnection");
    const timers = () => process.getActiveResourcesInfo().filter((kind) => kind === "Timeout").length;
    const before = timers();
    peers.send("state-replica-1", Buffer.from("two"));
    await waitUntil(() => frames.length === 2, "the second frame");
    expect(peers.statistics.dials).toBe(2);
    expect(timers()).toBeLessThanOrEqual(before);
  });

  it("drop the oldest frames of a peer that cannot be reached, count them, and deliver the newest", async () => {
    const reserved = await listen();
    const { port } = reserved.server;
    await reserved.server.close();
    const { peers } = await links({ queueBytesMax: 200_000 });
    peers.setPeers(dialTo(port));
    for (let index = 0; index < 1_000; index++) peers.send("state-replica-1", Buffer.alloc(1_000, `${index} `));
    const { droppedFrames, pendingBytes } = peers.statistics;
    expect(pendingBytes).toBeLessThanOrEqual(200_000);
    expect(droppedFrames).toBeGreaterThan(700);
    const { frames } = await listen({ port });
    peers.wake("state-replica-1");
    await waitUntil(() => frames.length === 1_000 - droppedFrames, "the frames that were kept");
    expect(frames.at(-1)?.text.startsWith("999 ")).toBe(true);
    expect(frames[0]?.text.startsWith(`${droppedFrames} `)).toBe(true);
  });

  it("bound the queue of a peer that does not read, and resume when it reads again", async () => {
    const { server, frames, connected } = await listen();
    const { peers } = await links({ queueBytesMax: 4_000_000 });
    peers.setPeers(dialTo(server.port));
    peers.send("state-replica-1", Buffer.from("first"));
    await waitUntil(() => connected.length === 1 && frames.length === 1, "the connection");
    server.pause();
    let sent = 0;
    await waitUntil(() => {
      for (let index = 0; index < 20; index++, sent++) peers.send("state-replica-1", Buffer.alloc(50_000, `${sent} `));
      expect(peers.pendingBytes("state-replica-1")).toBeLessThan(4_200_000);
      return peers.statistics.droppedFrames > 0;
    }, "a full queue");
    server.resume();
    peers.send("state-replica-1", Buffer.from("last"));
    await waitUntil(() => frames.at(-1)?.text === "last", "the last frame");
    expect(frames.length + peers.statistics.droppedFrames).toBe(sent + 2);
  });

  it("drop the queued frames on request, and send later ones", async () => {
    const { server, frames } = await listen();
    const { peers } = await links();
    peers.setPeers(dialTo(server.port));
    peers.send("state-replica-1", Buffer.from("old"));
    peers.dropQueued("state-replica-1");
    peers.send("state-replica-1", Buffer.from("new"));
    await waitUntil(() => frames.length > 0, "a frame");
    expect(frames.map(({ text }) => text)).toEqual(["new"]);
  });

  it("serve with a new certificate without a restart, and dial with one", async () => {
    const { server, frames } = await listen();
    const { peers } = await links();
    peers.setPeers(dialTo(server.port));
    peers.send("state-replica-1", Buffer.from("old"));
    await waitUntil(() => frames.length === 1, "a frame");
    server.updateIdentity(withAuthority(await authority.identity("state-replica", "state-replica-1")));
    const renewed = await authority.identity("execution-server", "execution-server-1");
    peers.updateIdentity(withAuthority(renewed));
    peers.disconnect("state-replica-1");
    peers.send("state-replica-1", Buffer.from("new"));
    await waitUntil(() => frames.length === 2, "a frame with the new certificate");
    expect(frames[1]?.peer.serial).toBe(renewed.serial);
    expect(frames[0]?.peer.serial).not.toBe(renewed.serial);
  });

  it("close when their certificate expires", async () => {
    const { server, frames, disconnected } = await listen();
    const identity = await authority.identity("execution-server", "execution-server-1", 2.5 / 3_600);
    const { peers } = await links({ identity: withAuthority(identity) });
    peers.setPeers(dialTo(server.port));
    peers.send("state-replica-1", Buffer.from("one"));
    await waitUntil(() => frames.length === 1, "the frame");
    await waitUntil(() => disconnected.length === 1, "the end of the certificate");
  });
});
