import { expect, test } from "vitest";
import { z } from "zod";
import { compileContract } from "../contract/compile-contract.ts";
import type { OperationContract } from "../contract/contract-json.ts";
import { factsOfTicket, newIdOf, newNumberOf } from "./request-facts.ts";
import { StoredData } from "./stored-data.ts";

const compiled = compileContract({
  name: "notes",
  title: "Notes",
  version: 1,
  objects: { note: { key: "{owner}/{id}", schema: z.string(), linked: true } },
  operations: {
    add: {
      title: "Add",
      input: z.object({ id: z.string() }),
      output: z.null(),
      access: ["{id}", "{$new}", "{$newNumber}"].map((id) => ({
        object: `note/{$user}/${id}`,
        mode: "create" as const,
      })),
    },
  },
});
if (!compiled.ok) throw new Error(JSON.stringify(compiled.error));
const contract = compiled.value;
const ticket = { operation: "add", principal: "user:ada", now: 0, seed: "one" };

test("only objects that are named after the request's own ids count as new", () => {
  const asked: string[] = [];
  const readNew = (object: string): null => {
    asked.push(object);
    return null;
  };
  new StoredData(contract).resolve(ticket, '{"id":"a"}', () => undefined, readNew);
  const facts = factsOfTicket(ticket);
  expect(asked).toEqual([`note/ada/${newIdOf(facts)}`, `note/ada/${newNumberOf(facts)}`]);
});

test("requests that share a seed, as shadow runs do, each get their own scope", () => {
  const data = new StoredData(contract);
  const firstOf = (input: string, principal: string) => {
    const declared = data.declareScoped(contract.operations.add as OperationContract, input, { ...ticket, principal });
    return declared.ok ? declared.value[0]?.object : declared.error;
  };
  expect(firstOf('{"id":"a"}', "user:ada")).toBe("note/ada/a");
  expect(firstOf('{"id":"b"}', "user:ada")).toBe("note/ada/b");
  expect(firstOf('{"id":"b"}', "user:bo")).toBe("note/bo/b");
  expect(firstOf("{", "user:bo")).toBe("the input is not JSON");
});
