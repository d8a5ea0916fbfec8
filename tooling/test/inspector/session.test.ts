import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { evaluate } from "./session.mjs";

const INSPECTED = `const inspector = require("node:inspector");
process.on("message", () => { inspector.open(0); process.send(inspector.url()); });`;

test("a process survives a hundred inspections, and its inspector is closed after each", async () => {
  const child = spawn(process.execPath, ["-e", INSPECTED], { stdio: ["ignore", "ignore", "ignore", "ipc"] });
  onTestFinished(() => void child.kill());
  child.once("exit", (_code, signal) => child.emit("message", `the process ended by ${signal}`));
  for (let round = 0; round < 100; round++) {
    child.send("open");
    const [url] = await once(child, "message");
    expect(url).toMatch(/^ws:/);
    expect(await evaluate(url, "process.pid")).toBe(child.pid);
  }
});
