import { checkTargets } from "../harness/program.ts";

checkTargets("disk and memory level off under a retention limit", "bench/retention.mjs");
