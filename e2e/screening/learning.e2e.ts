import { checkTargets } from "../harness/program.ts";

checkTargets("learned signatures match variants and spare legitimate requests", "bench/learning/run.mjs", "--flood");
