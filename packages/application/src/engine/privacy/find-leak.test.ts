import { expect, test } from "vitest";
import { z } from "zod";
import { all, must, resultsIn } from "../../authoring/combinators.ts";
import type { ContractDefinition, ObjectDefinition } from "../../authoring/define-contract.ts";
import type { Transaction } from "../../authoring/define-execution.ts";
import { emits } from "../../authoring/emits.ts";
import { Refusal } from "../../authoring/refusal.ts";
import { TestKit } from "../../test-kit/cluster/test-kit.ts";
import type { AcceptanceRoutine } from "../records/application.ts";
import { ConfidentialIndex } from "./confidential-index.ts";
import { findAmong, findLeak, findSecrets } from "./find-leak.ts";

const VISIT = { status: "cancelled", remark: "Called off by phone" };
const MAIL = { to: "ada@example.org", subject: "Visit", text: "Get well soon" };
const EFFECTS = [{ name: "mail", payload: MAIL }];

function clinic(routine: AcceptanceRoutine, note: Partial<ObjectDefinition> = {}): TestKit {
  const confidential = [{ field: "text", visibleTo: "naming-operations" }] as const;
  const cancel = (transaction: Transaction<ContractDefinition>, { isLate }: { isLate?: boolean }) => {
    if (isLate) throw new Refusal("late");
    transaction.set("visit/1", VISIT);
    transaction.emit("mail", MAIL);
    return "Thank you";
  };
  const contract: ContractDefinition = {
    name: "clinic",
    title: "Clinic",
    version: 1,
    derived: routine.reply !== undefined,
    effects: { mail: { kind: "mail" } },
    objects: {
      note: { key: "{id}", schema: z.object({ text: z.string() }), confidential, ...note },
      visit: { key: "{id}", schema: z.object({ status: z.enum(["booked", "cancelled"]), remark: z.string() }) },
    },
    operations: {
      cancel: {
        title: "Cancel",
        input: z.object({ isLate: z.boolean().optional() }),
        output: z.string(),
        access: [{ object: "visit/1", mode: "upsert" }],
        effects: { mail: { max: 1 } },
        refusals: { late: { status: 409, title: "Too late", detail: "Too late." } },
      },
    },
  };
  const refusals: AcceptanceRoutine["refusals"] = { late: ({ input }) => Object(input).isLate === true };
  return new TestKit({
    contract,
    execution: routine.change ? {} : { cancel },
    acceptance: { cancel: { ...routine, refusals } },
  });
}

/** Those of the notes that make a cancellation fail. */
async function stoppedBy(kit: TestKit, notes: readonly string[], input = {}): Promise<string[]> {
  const record = await kit.execute("cancel", input);
  return notes.filter((text) => {
    kit.put("note/1", { text });
    const outcome = kit.judge(record);
    if (!outcome.pass) expect(outcome.check).toBe("confidentiality");
    return !outcome.pass;
  });
}

const [WRITTEN, MAILED, REPLIED] = ["Called off.", "Get well!", "Thank you."];
const NOTES = [WRITTEN, MAILED, REPLIED, "Cancelled.", "Remark", "Pending", "Attempts", "Subject", "Payload"];
const weak: NonNullable<AcceptanceRoutine["accept"]> = must("one", ({ effects }) => effects.length === 1);
const exact = resultsIn(() => ({ "visit/1": VISIT }));
const reply = () => "Thank you";

test.each<[string, AcceptanceRoutine, string[]]>([
  ["a weak test", { accept: weak }, [WRITTEN, MAILED, REPLIED]],
  ["a change", { change: () => ({ "visit/1": VISIT, effects: EFFECTS }), reply }, []],
  ["resultsIn", { accept: all(weak, all(exact)) }, [MAILED, REPLIED]],
  [
    "resultsIn, emits and a derived reply",
    {
      accept: all(
        exact,
        emits(() => EFFECTS),
      ),
      reply,
    },
    [],
  ],
  [
    "tests that copy from the server's result",
    {
      accept: all(
        resultsIn(({ after }) => ({ "visit/1": { ...VISIT, remark: (after.get("visit/1") as typeof VISIT).remark } })),
        resultsIn(({ after }) => ({ "visit/1": after.get("visit/1") })),
        emits(({ effects }) => effects),
      ),
      reply,
    },
    [WRITTEN, MAILED],
  ],
])("with %s, only text that the server chose counts as a leak", async (_, routine, expected) => {
  expect(await stoppedBy(clinic(routine), NOTES)).toEqual(expected);
});

test("the text of a refusal is no leak", async () => {
  expect(await stoppedBy(clinic({ accept: weak }), ["Too late"], { isLate: true })).toEqual([]);
});

test("the constants of a confidential field stay confidential", async () => {
  const kit = clinic({ accept: weak }, { schema: z.object({ text: z.enum(["cancelled"]) }) });
  expect(await stoppedBy(kit, ["cancelled"])).toEqual(["cancelled"]);
});

test("a sensitive field is not searched for, even if an earlier version had it indexed", async () => {
  const [before, after] = [
    clinic({ accept: weak }),
    clinic({ accept: weak }, { confidential: [], sensitive: ["text"] }),
  ];
  expect(await stoppedBy(after, NOTES)).toEqual([]);
  const index = new ConfidentialIndex(before.contract);
  index.update("note/1", { text: WRITTEN });
  const record = await after.execute("cancel", {});
  const checks = [before, after].map(({ contract }) => findLeak(contract, record, index.find)?.check);
  expect(checks).toEqual(["confidentiality", undefined]);
});

test("the secrets that are found before a test are all that the leak check needs after it", async () => {
  const kit = clinic({ accept: weak });
  const record = await kit.execute("cancel", {});
  const index = new ConfidentialIndex(kit.contract);
  for (const [number, text] of NOTES.entries()) index.update(`note/${number}`, { text });
  const secrets = findSecrets(kit.contract, record, index.find);
  expect(secrets.map(({ object }) => object).sort()).toEqual(["note/0", "note/1", "note/2"]);
  const written = secrets.filter(({ object }) => object === "note/0");
  expect(findLeak(kit.contract, record, findAmong(written))?.detail).toContain("field text of note/0");
  expect(findLeak(kit.contract, record, findAmong(written), ["visit/1"])).toBeUndefined();
});
