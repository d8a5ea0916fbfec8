/** The bank's bundles in the stored backup of each release, with the test programs that those releases really made. */
import { execFileSync } from "node:child_process";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliDecompressSync, constants } from "node:zlib";
import type { OperationContract, StoredRecord } from "@redoubt/application/internal";
import { expect, onTestFinished, test } from "vitest";
import { testFolder } from "../../../../tooling/test/test-folder.test-support.ts";
import { RELEASES, type Release } from "../../fixtures/bundles/notes.test-support.ts";
import { type LoadedApplication, loadApplication } from "../applications/load-application.ts";
import { migrateBundle } from "../applications/migration/migrate-bundle.ts";
import { ServedBundle } from "../applications/served-bundle.test-support.ts";
import type { FindLeak, Tested } from "./acceptance-worker.ts";
import { createWorkerWithFormerTests } from "./former-tests.ts";

const BACKUPS = fileURLToPath(new URL("../../../../e2e/stored/backups", import.meta.url));
const OPTIONS = { timeout: 60_000 };

function bundleOf(release: Release): LoadedApplication {
  const params = { [constants.BROTLI_DECODER_PARAM_LARGE_WINDOW]: true };
  const input = brotliDecompressSync(readFileSync(join(BACKUPS, `${release}.tar.br`)), { params });
  const [hash] = JSON.parse(readFileSync(join(BACKUPS, `${release}.json`), "utf8")).versions;
  const folder = testFolder();
  execFileSync("tar", ["-xf", "-", "-C", folder, `applications/${hash}`], { input });
  const directory = join(folder, "applications", hash);
  migrateBundle(directory);
  return loadApplication(directory);
}

async function honestTransfer(application: LoadedApplication): Promise<StoredRecord> {
  const served = new ServedBundle(application);
  const { end, record } = await served.attempt("transfer", { from: 1, to: 2, amount: 5 }).finally(() => served.close());
  expect(end).toBe("pass");
  return record as StoredRecord;
}

/** Today's checks reject every transfer here, as a check that is new since the bundle's release may. */
function judgeOf({ contract, ...bundle }: LoadedApplication) {
  const transfer = { ...(contract.operations.transfer as OperationContract), readOnly: true };
  const application = { ...bundle, contract: { ...contract, operations: { ...contract.operations, transfer } } };
  let resolve = (_end: string): void => {};
  const worker = createWorkerWithFormerTests({
    application,
    timeLimitMs: 20_000,
    onVerdict: (_, verdict) => resolve(verdict.kind === "fail" ? verdict.check : verdict.kind),
  });
  onTestFinished(() => worker.close());
  return (change: Tested, findLeak?: FindLeak) =>
    new Promise<string>((done) => {
      resolve = done;
      worker.test("change", change, findLeak);
    });
}

test.each(RELEASES)("a change that %s took passes if that release would have passed it", OPTIONS, async (release) => {
  const application = bundleOf(release);
  const [change, judge] = [await honestTransfer(application), judgeOf(application)];
  const former = { ...change, isFormer: true };
  expect(await judge(former)).toBe("pass");
  expect(await judge(change)).toBe("read-only");
  const [debit, credit] = change.writes as [StoredRecord["writes"][number], StoredRecord["writes"][number]];
  expect(await judge({ ...former, writes: [{ ...debit, after: debit.before as string }, credit] })).toBe("conserves");
  expect(await judge(former, () => ({ check: "confidentiality", detail: "" }))).toBe("confidentiality");
});

test("a stored test program that was altered does not run", OPTIONS, async () => {
  const application = bundleOf("eaa15223");
  appendFileSync(join(application.directory, "acceptance-worker.mjs"), "\n");
  const change = { ...(await honestTransfer(application)), isFormer: true };
  expect(await judgeOf(application)(change)).toBe("read-only");
});
