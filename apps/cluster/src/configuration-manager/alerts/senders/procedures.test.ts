import { expect, test } from "vitest";
import { recordingPort } from "../../../../fixtures/recording-port.ts";
import type { Role } from "../../api/actor.ts";
import { router } from "../../api/trpc.ts";
import { senderProcedures } from "./procedures.ts";

test("only administrators see an SMS gateway's request and the words of a server", async () => {
  const sms = { url: "https://sms.example.org/?key=zq7", body: "key=zq7&to={to}", problem: "400 Bad Request: zq7" };
  const mail = { problem: "450 4.2.0 <zq7@example.org> is greylisted" };
  const { port } = recordingPort({ alertsSendersShow: async () => ({ mail, xmpp: null, sms }) });
  const api = router(senderProcedures(port.base.consoleAddress, port.alerts.senders, async () => undefined));
  const shownTo = (role: Role) =>
    api.createCaller({ actor: { name: "ada", role, via: "console" }, audit: port.audit }).show();
  expect(await shownTo("admin")).toMatchObject({ mail, sms });
  expect(await shownTo("viewer")).toEqual({
    mail: { problem: "450 4.2.0" },
    xmpp: null,
    sms: { url: "https://sms.example.org", body: "", problem: "400 Bad Request" },
  });
});
