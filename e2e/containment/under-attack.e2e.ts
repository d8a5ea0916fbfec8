import { checkTargets } from "../harness/program.ts";

checkTargets(
  "under attack, honest requests succeed, no reply is wrong and nobody honest is sanctioned",
  "bench/attack/run.mjs",
  "--any-speed",
);
