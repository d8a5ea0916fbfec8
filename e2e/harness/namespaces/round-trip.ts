/** Measures the network between two test hosts. */
import type { Host } from "./host.ts";

const MEASURE = `const [host, port] = process.argv.slice(1), times = [];
  (function next() {
    if (times.length === 21) return console.log(times.sort((a, b) => a - b)[10]);
    const start = performance.now(), socket = require("net").connect({ host, port, timeout: 1500 });
    socket.on("timeout", () => socket.destroy(new Error("no answer")));
    socket.on("connect", () => { times.push(performance.now() - start); socket.destroy(); next(); });
  })()`;

/** The median time of a TCP handshake. Rejects with "no answer" if the peer is silent. */
export async function roundTripMs(from: Host, to: Host, port: number): Promise<number> {
  const { code, stdout, stderr } = await from.run([process.execPath, "-e", MEASURE, to.address, String(port)]);
  if (code !== 0) throw new Error(/^Error: (.*)$/m.exec(stderr)?.[1] ?? stderr);
  return Number(stdout);
}
