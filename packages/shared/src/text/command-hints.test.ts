import { expect, test } from "vitest";
import { withRunnableCommands } from "./command-hints.ts";

const shown = (text: string) =>
  withRunnableCommands(text, { program: "npx redoubt", variables: "REDOUBT_DATA=x ", names: ["down"] });

test.each([
  ["run redoubt down first", "run REDOUBT_DATA=x npx redoubt down first"],
  ["Stop: redoubt down --data y", "Stop: npx redoubt down --data y"],
  ["on its host, run: redoubt down", "on its host, run: npx redoubt down"],
])("%s", (text, expected) => expect(shown(text)).toBe(expected));

test.each(["npx redoubt down", "the user redoubt is missing", "is /srv/redoubt down?"])("%j stays", (text) =>
  expect(shown(text)).toBe(text),
);
