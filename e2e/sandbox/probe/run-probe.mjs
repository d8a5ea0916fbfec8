/**
 * Runs the probe inside a process through Node's inspector, and prints the result: `run-probe.mjs URL < targets.json`.
 * It is a program of its own because Node.js 20 has WebSocket only with `--experimental-websocket`.
 */
import { once } from "node:events";
import { json } from "node:stream/consumers";
import { probe } from "./probe.mjs";

const expression = `(${probe})(${JSON.stringify(await json(process.stdin))})`;
const socket = new WebSocket(process.argv[2] ?? "");
await once(socket, "open");
const params = { expression, awaitPromise: true, returnByValue: true };
socket.send(JSON.stringify({ id: 1, method: "Runtime.evaluate", params }));
const [{ data }] = await once(socket, "message");
const { result } = JSON.parse(data);
if (result?.result.value === undefined) throw new Error(`the probe failed: ${data}`);
// Frees the inspector's port for the next process that is probed. The call waits until this connection is closed.
const close = 'void setImmediate(() => process.getBuiltinModule("node:inspector").close())';
socket.send(JSON.stringify({ id: 2, method: "Runtime.evaluate", params: { expression: close } }));
await Promise.race([once(socket, "message"), once(socket, "close")]);
process.stdout.write(JSON.stringify(result.result.value), () => process.exit());
