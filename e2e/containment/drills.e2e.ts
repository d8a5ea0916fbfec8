import { checkTargets } from "../harness/program.ts";

checkTargets("every drill has its expected verdict", "tooling/test/drills.mjs");
