import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ensureFirstAdministrator } from "./first-administrator.ts";

const count = vi.hoisted(() => vi.fn<() => Promise<number>>());
vi.mock("node:timers/promises", () => ({ setTimeout: async () => undefined }));
vi.mock("./auth", () => ({ auth: () => ({ $context: { adapter: { count } } }) }));
vi.mock("../env", () => ({
  environment: () => ({ REDOUBT_ADMIN_EMAIL: "a@example.org", REDOUBT_ADMIN_PASSWORD: "p" }),
}));

beforeEach(() => {
  vi.spyOn(console, "error").mockReturnValue();
  vi.spyOn(process, "exit").mockReturnValue(undefined as never);
  count.mockReset().mockRejectedValue(new Error("connection timeout"));
});
afterEach(() => void vi.restoreAllMocks());

test("the console starts although its first queries fail", async () => {
  count.mockRejectedValueOnce(new Error("connection timeout")).mockResolvedValueOnce(1);
  await ensureFirstAdministrator();
  expect(count).toHaveBeenCalledTimes(2);
  expect(process.exit).not.toHaveBeenCalled();
});

test("a console that cannot start exits, so that it is restarted", async () => {
  await ensureFirstAdministrator();
  expect(process.exit).toHaveBeenCalledWith(1);
});
