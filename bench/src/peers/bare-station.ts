/** The executor or a replica of unchecked-baseline.ts. It exits when that process does. */
import { fdatasyncSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { type BareMessage, ENTRY, EXECUTOR, REPLICAS } from "./bare-messages.ts";
import { contractOf } from "./http-service.ts";
import { OrderedLinks } from "./ordered-link.ts";
import { openState } from "./unprotected-state.ts";

type Station = (from: number, message: BareMessage) => void;

/** Written ahead and then used round and round, so that no sync has to record a new size. */
const FILE_BYTES = 8 * 1024 * 1024;
const PAGE = Buffer.alloc(4_096);

const [bundle = "", folder = "", threads = "0", number = "", secret = "", ...ports] = process.argv.slice(2);
const self = Number(number);

async function executor(): Promise<Station> {
  const execute = await openState(bundle, contractOf(bundle), Number(threads));
  let before: Promise<unknown> = Promise.resolve();
  return (_, message) => {
    if (message.kind !== "request") return;
    const run = async (): Promise<void> => {
      const { reply, writes } = await execute(message.operation, message.input);
      links.sendAll(REPLICAS, { kind: "change", id: message.id, reply, writes: [...writes] });
    };
    // Threads take turns by object. Without them, handlers of one frame would read each other's objects half-way.
    before = Number(threads) > 0 ? run() : before.then(run);
  };
}

function replica(): Station {
  const file = openSync(join(folder, `bare-replica-${self}`), "w");
  for (let at = 0; at < FILE_BYTES; at += PAGE.length) writeSync(file, PAGE);
  let position = 0;
  const changes: Extract<BareMessage, { kind: "change" }>[] = [];
  const sync = (): void => {
    position = (position + writeSync(file, JSON.stringify(changes), position)) % FILE_BYTES;
    fdatasyncSync(file);
    for (const { id, reply } of changes.splice(0)) links.send(ENTRY, { kind: "answer", id, reply });
  };
  return (_, message) => {
    if (message.kind === "change" && changes.push(message) === 1) setImmediate(sync);
  };
}

process.once("disconnect", () => process.exit(0));
const station = self === EXECUTOR ? await executor() : replica();
const links = new OrderedLinks<BareMessage>({ self, ports: ports.map(Number), secret }, station);
await links.open();
process.send?.("ready");
