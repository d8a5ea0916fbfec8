/**
 * A deterministic, seeded simulation of a whole cluster that runs the real protocol cores.
 *
 *   runtime/      simulated hosts, disks, network and time
 *   cluster/      builds the cores, with simulated clients, workers, manager and databases
 *   faults/       plans and injects crashes, partitions and compromised servers
 *   observation/  records what is visible from outside the cores
 *   checkers/     verifies the invariants against that record
 *   worlds/       scenarios that stress one protocol rule each
 */

export { type SeededRandom, seededRandom } from "./random.ts";
export { type AdversaryMix, runSeed, type SeedOptions, type SeedResult } from "./scenario.ts";
export { WORLDS } from "./worlds/index.ts";
