/** Screens requests in this process, with the regulator's own matcher and the signatures that a cluster has learned. */
import { SignatureIndex } from "@redoubt/protocol";
import { canonicalJson } from "@redoubt/shared";

/** @typedef {import("./cluster.mjs").Action} Action */
/** @typedef {(principal: string, request: import("./cluster.mjs").ShopRequest) => Action | undefined} Screen */

/** @type {Record<string, Action>} by a signature's mode */
const ACTIONS = { enforce: "rejected", suspect: "suspect-lane" };

/**
 * @param {import("./cluster.mjs").ShopCluster} cluster
 * @returns {Promise<Screen>} it makes no exception for established clients
 */
export async function copySignatures(cluster) {
  const index = new SignatureIndex();
  for (const { kind, signatureId, mode, pattern } of await cluster.api.signatures.list.query())
    if (kind === "learned" && pattern) index.add({ id: signatureId, mode, pattern });
  return (principal, { operation, input }) => {
    const [strongest] = index.match({ operation, principal, inputText: canonicalJson(input) });
    return strongest && ACTIONS[strongest.mode];
  };
}
