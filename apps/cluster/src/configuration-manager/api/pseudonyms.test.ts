import { expect, test } from "vitest";
import { z } from "zod";
import { AdministrationError, type AuditRecord } from "./actor.ts";
import { Pseudonyms } from "./pseudonyms.ts";
import { change, router } from "./trpc.ts";

const hex = (digits: number): string => "0123456789abcdef".repeat(4).slice(0, digits);
const NAME = `$unique/user.phone/${hex(40)}`;

const pseudonyms = new Pseudonyms("a secret");

test.each([
  `${NAME} is taken`,
  [`$count/user.byPhone/${hex(40)}`],
  { versions: [{ c1: hex(64), c2: hex(64) }] },
  { key: `${hex(64)} a group`, payloadKey: hex(64) },
  `matches exact-${hex(16)} and learned-${hex(16)}`,
  { kind: "readResult", detail: hex(16) },
  `reply ${hex(16)}…`,
])("%j is concealed with the key, and revealed again", (value) => {
  const concealed = pseudonyms.conceal(value);
  expect(JSON.stringify(concealed)).not.toContain(hex(16));
  expect(concealed).not.toEqual(new Pseudonyms("another secret").conceal(value));
  expect(pseudonyms.reveal(concealed)).toEqual(value);
});

test("other hashes and values stay as they are", () => {
  const value = { requestId: hex(64), key: hex(64), object: `user/${hex(40)}`, c1: "", at: new Date(0) };
  expect(pseudonyms.conceal(value)).toEqual(value);
});

test("a procedure gets the hash, and neither its error nor the audit log gives that away", async () => {
  const seen: unknown[] = [];
  const logged: unknown[] = [];
  const audit = {
    async append(record: AuditRecord) {
      logged.push(record);
      return { finish: async (completion: unknown) => void logged.push(completion) };
    },
  };
  const find = change("metadata.read", z.object({ object: z.string() }), ({ object }) => ({ subject: object }));
  const caller = router({
    find: find.mutation(({ input }) => {
      seen.push(input.object);
      throw new AdministrationError("not-found", `There is no ${input.object}.`);
    }),
  }).createCaller({ actor: { name: "ada", role: "viewer", via: "console" }, audit, pseudonyms });
  const object = pseudonyms.conceal(NAME);
  await expect(caller.find({ object })).rejects.toThrow(`There is no ${object}.`);
  expect(seen).toEqual([NAME]);
  expect(logged).toMatchObject([
    { subject: object, detail: JSON.stringify({ object }) },
    { error: `There is no ${object}.` },
  ]);
});
