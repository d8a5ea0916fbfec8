/** Temporary folders of tests that start Postgres, which must be able to enter them as an unprivileged user. */
import { chmod, mkdtemp, rm, statfs } from "node:fs/promises";

const ON_DISK = "/var/tmp";
const IN_MEMORY = "/dev/shm";
const MEMORY_BYTES_MIN = 2 * 1024 ** 3;
/** Only folders created by tests or the launcher can be removed, whatever path a test passes. */
const removable = /^\/(var\/tmp|var\/lib\/redoubt|dev\/shm)\/redoubt-(test-[^/.]+|postgres-[0-9a-f]{16}-[0-9a-f]{16})$/;

/** A new folder that everybody may enter. */
export async function makeTestFolder(parent: string = ON_DISK): Promise<string> {
  const directory = await mkdtemp(`${parent}/redoubt-test-`);
  await chmod(directory, 0o755);
  return directory;
}

/** The same in memory, if the machine has room there. Creating and removing a database on a disk takes longer than most tests. */
export async function makeFastTestFolder(): Promise<string> {
  const free = await statfs(IN_MEMORY).then(
    ({ bavail, bsize }) => bavail * bsize,
    () => 0,
  );
  return makeTestFolder(free >= MEMORY_BYTES_MIN ? IN_MEMORY : ON_DISK);
}

/** @throws Error if the path is not exactly a test folder or a substitute data folder of the launcher */
export async function removeTestFolder(directory: string): Promise<void> {
  if (!removable.test(directory)) throw new Error(`refusing to remove ${directory}: it is not a folder of a test`);
  await rm(directory, { recursive: true, force: true });
}
