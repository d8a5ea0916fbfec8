import { checkTargets } from "../harness/program.ts";

checkTargets("honest users are served during an attack", "bench/attack/run.mjs");
