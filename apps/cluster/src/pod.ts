/** The main process of a container in Kubernetes (docs/operate/kubernetes.md). It runs until SIGTERM, and exits with 1 if it cannot. */
import { runPod } from "./launch/pod/run-pod.ts";

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const stopping = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => stopping.abort());

try {
  await runPod(print, stopping.signal);
  process.exit(0);
} catch (error) {
  if (stopping.signal.aborted) process.exit(0);
  print(`error: ${error instanceof Error ? error.message : error}`);
  process.exit(1);
}
