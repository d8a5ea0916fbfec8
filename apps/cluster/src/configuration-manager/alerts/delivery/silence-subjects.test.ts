import { expect, test } from "vitest";
import { checkSubject } from "./silence-subjects.ts";

const check = (about: string) =>
  checkSubject(about, { names: async () => ["node-1"], hasIncident: async (subject) => subject === "removed-node" });

test.each(["node-1", "service", "removed-node", "192.0.2.1", "user:u1", "/var/lib"])("%s can be silenced", (about) =>
  expect(check(about)).resolves.toBeUndefined(),
);

test.each(["node-9", "node 1", "Node-1"])("%s is refused with the nearest name", (about) =>
  expect(check(about)).rejects.toMatchObject({
    field: "about",
    message: expect.stringContaining("Did you mean node-1?"),
  }),
);
