/** End users of the application. Their blocks are lifted through `blocks`. */
import { userOf } from "@redoubt/application/internal";
import { isUserId, userPrincipal } from "@redoubt/shared";
import { z } from "zod";
import { nameInput, reasonInput } from "../../api/inputs.ts";
import { change, read } from "../../api/trpc.ts";
import type { EndUsers } from "./end-users.ts";

/** The audit log omits a field called `key`. An address could never be erased from there. */
const findInput = z.object({
  key: z
    .string()
    .trim()
    .min(1, "expected a unique value, an ID or a reference")
    .max(512, "expected at most 512 characters"),
});
const logOutInput = z.object({
  user: nameInput.transform((text) => userOf(text) ?? text).refine(isUserId, "expected an end user's ID"),
  reason: reasonInput,
});

export const endUserProcedures = (users: EndUsers) => ({
  searchable: read("metadata.read").query(() => users.searchable),
  find: change("end-user.find", findInput, () => ({ subject: "an end user" })).mutation(async ({ ctx, input }) => {
    const found = await users.find(input.key);
    const names = found.map(({ principal, foundBy }) => `${principal} by ${foundBy}`).join(", ");
    ctx.summarise(`Look up ${names || "an end user: no match"}`);
    return found;
  }),
  logOut: change("end-user.log-out", logOutInput, ({ user, reason }) => ({
    subject: userPrincipal(user),
    reason,
  })).mutation(async ({ input }) => {
    await users.logOut(input.user);
    return { loggedOut: userPrincipal(input.user) };
  }),
});
