import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { useScratch } from "../testing/scratch.test-support.ts";
import { createTestAuthority, type TestAuthority } from "../testing/test-authority.ts";
import { waitUntil } from "../testing/wait.ts";
import { type LinkIdentity, listenForLinks, PeerLinks } from "./index.ts";

const ADDRESS = "127.0.0.1";
const scratch = useScratch();

/** The first authority of the bundle issues the certificate. */
async function identityOf(server: string, ...bundle: [TestAuthority, ...TestAuthority[]]): Promise<LinkIdentity> {
  const authorityPem = bundle.map(({ certificatePem }) => certificatePem).join("\n");
  return { ...(await bundle[0].identity("state-replica", server)), authorityPem };
}

test("a rotation loses no frame, and closes the connection of a peer that keeps its old certificate", async () => {
  const old = await createTestAuthority(join(scratch.path, "old"));
  const next = await createTestAuthority(join(scratch.path, "next"));
  const [frames, violations]: [string[], string[]] = [[], []];
  const common = { clusterName: "test", onViolation: (_: unknown, reason: string) => violations.push(reason) };
  const identity = await identityOf("receiver", old);
  const onFrame = (_: unknown, frame: Buffer): number => frames.push(frame.toString());
  const receiver = await listenForLinks({ ...common, address: ADDRESS, port: 0, identity, onFrame });
  const dial = async (server: string): Promise<PeerLinks> => {
    const links = new PeerLinks({ ...common, identity: await identityOf(server, old) });
    links.setPeers(new Map([["receiver", { address: ADDRESS, port: receiver.port, component: "state-replica" }]]));
    onTestFinished(() => links.close());
    return links;
  };
  onTestFinished(() => receiver.close());
  const [sender, intruder] = [await dial("sender"), await dial("intruder")];
  const sent = ["intruder"];
  const send = (): boolean => sender.send("receiver", Buffer.from(String(sent.push(String(sent.length + 1)))));
  intruder.send("receiver", Buffer.from("intruder"));
  await waitUntil(() => frames.length === 1, "the intruder's frame");
  const phases: Parameters<typeof identityOf>[] = [
    ["", old, next],
    ["", next, old],
    ["", next],
  ];
  for (const [, ...bundle] of phases) {
    const [ofReceiver, ofSender] = [await identityOf("receiver", ...bundle), await identityOf("sender", ...bundle)];
    expect(receiver.peers.map(({ server }) => server)).toContain("intruder");
    send();
    receiver.updateIdentity(ofReceiver);
    sender.updateIdentity(ofSender);
    send();
    await waitUntil(() => frames.length === sent.length, "all frames");
  }
  await waitUntil(() => receiver.peers.map(({ server }) => server).join() === "sender", "only the sender is connected");
  expect([frames, violations]).toEqual([sent, []]);
});
