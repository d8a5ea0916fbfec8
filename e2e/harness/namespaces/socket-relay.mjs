/**
 * Runs in a test host's network, and exchanges TCP connections with the test's process as file descriptors. No route
 * therefore joins the two networks. It ends when the test's process does.
 */
import { connect, createServer } from "node:net";
import { splice } from "./splice.mjs";

process.on("disconnect", () => process.exit());
process.on("message", (/** @type {any} */ { kind, address, port, from }, /** @type {any} */ socket) => {
  if (kind === "listen") {
    createServer({ pauseOnConnect: true }, (accepted) => process.send?.({ kind: "accepted", port }, accepted)).listen(
      port,
      address,
      () => process.send?.({ kind: "listening", port }),
    );
  } else if (socket) splice(socket, connect({ host: address, port, localAddress: from }));
});
