import { expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { schemaCompiler } from "./schema-validators.ts";

test("a format that only zod knows is checked by its pattern, without a warning", () => {
  const warn = vi.spyOn(console, "warn");
  onTestFinished(() => warn.mockRestore());
  const validate = schemaCompiler()({ ...z.toJSONSchema(z.base64()) });
  expect(validate("aGk=")).toEqual([]);
  expect(validate("not base64")).not.toEqual([]);
  expect(warn).not.toHaveBeenCalled();
});
