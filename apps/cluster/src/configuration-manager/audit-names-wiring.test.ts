import { expect, test } from "vitest";
import { withName } from "./access/audit/subject-names.ts";
import { subjectNames } from "./audit-names-wiring.ts";
import type { AdministrationRouter } from "./router.ts";

const [ID, HASH] = ["0a1b2c3d-0000-4000-8000-000000000000", "ab".repeat(32)];
const request = async () => ({ operation: "transfer", client: "shop" });
const api = {
  applications: { status: async () => ({ versions: [{ hash: HASH, name: "bank", version: 2 }] }) },
  approvals: { list: () => Promise.reject(new Error("the database is down")) },
  detectors: { show: async () => ({ feeds: [{ feedId: ID, file: "/eve.json", node: "node-1" }] }) },
  incidents: { group: async () => ({ title: "node-1 is down." }) },
  maintenance: { list: async () => [{ windowId: ID, node: "node-1" }] },
  quarantine: { item: request },
  repairs: { list: async () => [{ id: 3, selection: "2 requests" }] },
  requests: { show: request },
  signatures: { list: async () => [{ signatureId: "5e", kind: "learned", operation: "transfer" }] },
  silences: { list: async () => [{ silenceId: ID, about: null }] },
  subscriptions: {
    list: async () => [{ subscriptionId: ID, channel: "email", address: "a@example.org", owner: "bob" }],
  },
};
const router = { createCaller: () => api } as unknown as AdministrationRouter;

test.each([
  ["applications.deploy", HASH, "Deploy abababababab, accepting x", "Deploy abababababab (bank 2), accepting x"],
  ["approvals.approve", "7", "Approve 7", "Approve 7"],
  ["detectors.unfollow", ID, `Stop ${ID}`, "Stop 0a1b2c3d (/eve.json on node-1)"],
  ["incidents.acknowledge", "42", "Acknowledge incident 42", "Acknowledge incident 42 (node-1 is down)"],
  ["maintenance.end", ID, `End ${ID}`, "End 0a1b2c3d (node-1)"],
  ["quarantine.reject", HASH, "Reject abababababab: 1 block", "Reject abababababab (transfer from shop): 1 block"],
  ["repairs.cancel", "3", "Cancel repair 3", "Cancel repair 3 (2 requests)"],
  ["requests.cancel", HASH, "Cancel abababababab", "Cancel abababababab (transfer from shop)"],
  ["signatures.remove", "5e", "Remove 5e", "Remove 5e (learned, for transfer)"],
  ["silences.end", ID, `End ${ID}`, "End 0a1b2c3d (about everything)"],
  ["subscriptions.remove", ID, `Remove ${ID}`, "Remove 0a1b2c3d (email to …@example.org, of bob)"],
  ["clients.add", "shop", "Add client shop", "Add client shop"],
])("the entry of %s names its subject if that is known", async (action, subject, summary, named) => {
  const nameOf = subjectNames(router, {} as Parameters<typeof subjectNames>[1]);
  expect(withName(summary, subject, await nameOf(action, subject))).toBe(named);
});
