/**
 * A process whose file size is limited at runtime (prlimit). It appends until a write fails, waits for space, and
 * finishes.
 *
 * Argument: folder. Starts appending on SIGUSR2. Output lines: `ready`; `full CODE, acknowledged N`; `room`; `done,
 * acknowledged N, kept M`.
 */
import { writeSync } from "node:fs";
import { openJournal } from "../journal/index.ts";

const RECORDS = 2_000;
const [directory] = process.argv.slice(2);
if (directory === undefined) throw new Error("expected argument: folder");
let acknowledged = 0;
const print = (line: string): void => void writeSync(1, `${line}\n`);
// The first segment is fully allocated before the limit is set; later ones would exceed it.
const journal = await openJournal({
  directory,
  segmentBytes: 262_144,
  retryDelayMs: 20,
  onShortage: (error) => {
    const code = (error as NodeJS.ErrnoException | undefined)?.code;
    print(error ? `full ${code}, acknowledged ${acknowledged}` : "room");
  },
});

async function appendAll(): Promise<void> {
  for (let index = 0; index < RECORDS; index++) journal.append(Buffer.alloc(400, 1), "synced", () => acknowledged++);
  while (acknowledged < RECORDS) await new Promise((resolve) => setImmediate(resolve));
  const { records } = journal.statistics;
  await journal.close();
  print(`done, acknowledged ${acknowledged}, kept ${records}`);
}

// Waiting for a signal does not keep a process alive.
const alive = setInterval(() => undefined, 60_000);
process.once("SIGUSR2", () => {
  clearInterval(alive);
  void appendAll();
});
print("ready");
