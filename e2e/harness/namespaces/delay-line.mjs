/**
 * Holds every IP packet that is routed to the TUN device `delay` for a fixed time, then hands it back to the kernel.
 * Many kernels lack netem. Each line of standard input sets the time in milliseconds; the end of input ends the program.
 */
import { execFileSync } from "node:child_process";
import { openSync, read, writeSync } from "node:fs";
import { createInterface } from "node:readline";

/** Node.js has no ioctl. This is TUNSETIFF with IFF_TUN and IFF_NO_PI. */
const ATTACH = 'open(T, "+<&=3") && ioctl(T, 0x400454ca, $request = pack("Z16 s x22", "delay", 0x1001)) or die $!';

const device = openSync("/dev/net/tun", "r+");
execFileSync("perl", ["-e", ATTACH], { stdio: ["ignore", "ignore", "inherit", device] });

let delayMs = 0;
/** @type {{ packet: Buffer, dueMs: number }[]} */
const held = [];
const buffer = Buffer.alloc(65_536);

function release() {
  while (held[0] && held[0].dueMs <= performance.now()) writeSync(device, held.shift().packet);
  if (held[0]) setTimeout(release, held[0].dueMs - performance.now());
}

function receive() {
  read(device, buffer, 0, buffer.length, null, (error, length) => {
    if (error) throw error;
    const packet = Buffer.from(buffer.subarray(0, length));
    if (held.push({ packet, dueMs: performance.now() + delayMs }) === 1) setTimeout(release, delayMs);
    receive();
  });
}

receive();
createInterface(process.stdin)
  .on("line", (line) => {
    delayMs = Number(line);
    process.stdout.write("set\n");
  })
  // A normal exit would wait for the read in progress.
  .on("close", () => process.kill(process.pid, "SIGKILL"));
