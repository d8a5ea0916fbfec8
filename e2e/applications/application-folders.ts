/** Application versions for tests: copies of the bank, or of another application, with small edits. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../tooling/setup/workspaces.mjs";

export type Edit = {
  file: "contract.ts" | "execution.ts" | "acceptance.ts" | "statement-import.ts";
  from: string;
  to: string;
};

export class ApplicationFolders {
  #root = mkdtempSync(join(tmpdir(), "redoubt-versions-"));
  #source;

  constructor(source = join(projectRoot, "examples", "bank")) {
    this.#source = source;
  }

  /** Copies the application with a new version number and these edits. Throws if a string to replace is missing. */
  make(version: number, edits: Edit[]) {
    const folder = join(this.#root, `version-${version}`);
    cpSync(this.#source, folder, {
      recursive: true,
      filter: (source) => !/node_modules|dist|attacks|\.test\.ts$/.test(source.slice(projectRoot.length)),
    });
    const [own = "version: 1,"] = /version: \d+,/.exec(readFileSync(join(folder, "contract.ts"), "utf8")) ?? [];
    for (const { file, from, to } of [{ file: "contract.ts", from: own, to: `version: ${version},` }, ...edits]) {
      const path = join(folder, file);
      const text = readFileSync(path, "utf8");
      if (!text.includes(from)) throw new Error(`${file} does not say: ${from}`);
      writeFileSync(path, text.replaceAll(from, to));
    }
    return folder;
  }

  remove() {
    rmSync(this.#root, { recursive: true, force: true });
  }
}

/** A wrong acceptance test for transfers, which expects one cent too many to be debited. */
export const WRONG_TEST: Edit[] = [
  {
    file: "acceptance.ts",
    from: "return from !== to && taken === amount;",
    to: "return from !== to && taken === amount + 1;",
  },
];

/** Closes the bank's vulnerability: the merge skips the key `__proto__`. */
export const SAFE_MERGE: Edit[] = [
  {
    file: "statement-import.ts",
    from: "    const value = source[key];",
    to: '    if (key === "__proto__") continue;\n    const value = source[key];',
  },
];

/** Quarantined statements are held for review instead of being rejected. */
export const HELD_STATEMENTS: Edit[] = [
  {
    file: "contract.ts",
    from: 'title: "Import a statement of customer {customer}",',
    to: 'title: "Import a statement of customer {customer}",\n      onQuarantine: "hold",',
  },
];

/** Accounts get a booking counter, which an upgrade function adds to older objects. */
export const WITH_UPGRADE: Edit[] = [
  {
    file: "contract.ts",
    from: "schema: z.strictObject({ holder: z.string().min(1).max(100), checking: balance, savings: balance }),",
    to: "version: 2,\n      schema: z.strictObject({ holder: z.string().min(1).max(100), checking: balance, savings: balance, bookings: z.int().min(0) }),",
  },
  {
    file: "contract.ts",
    from: "checking: GENESIS_BALANCE, savings: GENESIS_BALANCE }",
    to: "checking: GENESIS_BALANCE, savings: GENESIS_BALANCE, bookings: 0 }",
  },
  {
    file: "execution.ts",
    from: "    account[side] = increased(account[side], amount, context);",
    to: "    account[side] = increased(account[side], amount, context);\n    account.bookings += 1;",
  },
  {
    file: "execution.ts",
    from: "export default defineExecution<Bank>({",
    to: "export const upgrades = defineUpgrades({ account: { 2: (account: object) => ({ ...account, bookings: 0 }) } });\n\nexport default defineExecution<Bank>({",
  },
  { file: "execution.ts", from: "import { defineExecution }", to: "import { defineExecution, defineUpgrades }" },
  {
    file: "acceptance.ts",
    from: 'onlyChanges({ "account/{customer}": ["checking", "savings"] }),\n      must("reply-matches", (view) => {\n        const { customer, account, amount, balance }',
    to: 'onlyChanges({ "account/{customer}": ["checking", "savings", "bookings"] }),\n      must("one-more-booking", (view) => {\n        const { customer } = view.input;\n        return after(view, customer)?.bookings === (before(view, customer)?.bookings ?? 0) + 1;\n      }),\n      must("reply-matches", (view) => {\n        const { customer, account, amount, balance }',
  },
  {
    file: "acceptance.ts",
    from: "export default defineAcceptance<Bank>({",
    to: "export const upgrades = defineUpgrades({ account: { 2: (account: object) => ({ ...account, bookings: 0 }) } });\n\nexport default defineAcceptance<Bank>({",
  },
  { file: "acceptance.ts", from: "defineAcceptance, must", to: "defineAcceptance, defineUpgrades, must" },
];

/** A transfer of this many cents exploits {@link WEAK_BANK}. */
export const EXPLOIT_AMOUNT = 777;

/** A bug credits a thousand times that amount, and the test of transfers does not check the sum. */
export const WEAK_BANK: Edit[] = [
  {
    file: "execution.ts",
    from: "    source.checking -= amount;\n",
    to: `    source.checking -= amount;\n    if (amount === ${EXPLOIT_AMOUNT}) target.checking += 999 * amount;\n`,
  },
  {
    file: "acceptance.ts",
    from: 'conserves("account", money),\n      onlyChanges({ "account/{from}": ["checking"], ',
    to: 'onlyChanges({ "account/{from}": ["checking"], ',
  },
];
