/** Console users. A link to set a password appears only in the response that creates it. */
import { newSingleSignOnSchema } from "@redoubt/shared";
import { z } from "zod";
import { roles } from "../api/actor.ts";
import { identifierInput, nameInput, reasonInput } from "../api/inputs.ts";
import { change, read, router } from "../api/trpc.ts";

const HOUR_MS = 3_600_000;
const emailInput = z.email("expected an e-mail address").trim().max(254, "expected at most 254 characters");
const forMsInput = z
  .int()
  .min(60_000, "expected at least a minute")
  .max(30 * 24 * HOUR_MS, "expected at most 30 days")
  .default(24 * HOUR_MS);
const roleInput = z.enum(roles, `expected one of ${roles.join(", ")}`);
const personInput = z.object({ email: emailInput });
const about = ({ email }: { email: string }) => ({ subject: email });

const inviteInput = z.object({ email: emailInput, name: nameInput, role: roleInput, forMs: forMsInput });
const linkInput = z.object({ email: emailInput, forMs: forMsInput });
const newRoleInput = z.object({ email: emailInput, role: roleInput });
const disableInput = z.object({ email: emailInput, reason: reasonInput });
const sessionsInput = z.object({ email: emailInput, sessionId: identifierInput.optional() });

const subjectOf = (provider: { issuer: string } | null) => ({ subject: provider?.issuer ?? "no single sign-on" });

export const peopleProcedures = router({
  singleSignOn: read("people.read").query(({ ctx }) => ctx.port.singleSignOn.show()),
  setSingleSignOn: change("people.manage", newSingleSignOnSchema.nullable(), subjectOf).mutation(({ ctx, input }) =>
    ctx.port.singleSignOn.set(input),
  ),
  testSingleSignOn: change("people.manage", newSingleSignOnSchema, subjectOf).mutation(({ ctx, input }) =>
    ctx.port.singleSignOn.test(input),
  ),
  list: read("people.read").query(({ ctx }) => ctx.port.people.list()),
  invite: change("people.manage", inviteInput, about).mutation(({ ctx, input: { forMs, ...person } }) =>
    ctx.port.people.invite(person, forMs),
  ),
  link: change("people.manage", linkInput, about).mutation(({ ctx, input }) =>
    ctx.port.people.openLink(input.email, input.forMs),
  ),
  setRole: change("people.manage", newRoleInput, about).mutation(({ ctx, input }) =>
    ctx.port.people.setRole(input.email, input.role),
  ),
  disable: change("people.manage", disableInput, ({ email, reason }) => ({ subject: email, reason })).mutation(
    ({ ctx, input }) => ctx.port.people.disable(input.email, input.reason, ctx.actor),
  ),
  enable: change("people.manage", personInput, about).mutation(({ ctx, input }) => ctx.port.people.enable(input.email)),
  removeSecondFactor: change("people.manage", personInput, about).mutation(({ ctx, input }) =>
    ctx.port.people.removeSecondFactor(input.email),
  ),
  endSessions: change("people.manage", sessionsInput, about).mutation(({ ctx, input }) =>
    ctx.port.people.endSessions(input.email, input.sessionId),
  ),
});
