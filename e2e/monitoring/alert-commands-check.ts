/** Sets up a mail server, a subscription and a silence with commands alone, as a script would. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";
import { openMailServer } from "../support/mail-server.ts";

const MAIL_LIMIT_MS = 20_000;

export function checkAlertCommands(cluster: LocalCluster): void {
  const fileWith = (name: string, text: string): string => {
    writeFileSync(join(cluster.data, name), `${text}\n`);
    return join(cluster.data, name);
  };

  check("commands set up a mail server and a subscription, and report whether a test alert is accepted", async () => {
    const server = await openMailServer();
    const mail = [
      "alert",
      "channel",
      "email",
      "127.0.0.1",
      "--port",
      String(server.port),
      "--from",
      "redoubt@example.org",
    ];
    let id = "";
    try {
      const withoutTls = await cluster.attempt(...mail);
      expect([withoutTls.code, withoutTls.value.mail.problem]).toEqual([1, expect.any(String)]);
      expect((await cluster.redoubt(...mail, "--security", "none")).mail).toMatchObject({
        security: "none",
        problem: null,
      });
      const address = fileWith("address", "ops@example.org");
      id = (await cluster.redoubt("alert", "subscription", "add", "email", "--address-file", address, "--after", "2h"))
        .subscriptionId;
      const code = await until("the code", MAIL_LIMIT_MS, () => /code is (\d+)/.exec(server.mails.join())?.[1]);
      expect(await cluster.redoubt("alert", "subscription", "verify", id, code)).toMatchObject({
        state: "active",
        afterMinutes: 120,
      });
      const updated = await cluster.redoubt("alert", "subscription", "edit", id, "--severity", "critical");
      expect(updated).toMatchObject({ subscriptionId: id, minimumSeverity: "critical", afterMinutes: 120 });
      const { pause } = await cluster.redoubt("alert", "subscription", "pause", id, "--for", "2h");
      expect(Math.round((Date.parse(pause.until) - Date.now()) / 3_600_000)).toBe(2);
      expect(await cluster.redoubt("alert", "subscription", "resume", id)).toMatchObject({ isPaused: false });
      expect(await cluster.redoubt("alert", "subscription", "test", id)).toMatchObject({ state: "sent" });
      expect(server.mails.at(-1)).toContain("Subject: Redoubt test alert");
    } finally {
      await server.close();
    }
    expect(await cluster.attempt("alert", "subscription", "test", id)).toMatchObject({
      code: 1,
      value: { state: "delayed" },
    });
    expect(await cluster.redoubt("alert", "subscription", "deliveries", "--limit", "1")).toMatchObject([
      { state: "delayed" },
    ]);
    await cluster.redoubt("alert", "subscription", "remove", id);
    expect(JSON.stringify(await cluster.redoubt("alert", "subscription", "list"))).not.toContain(id);
    expect((await cluster.redoubt("alert", "channel", "remove", "email")).mail).toBeNull();
  });

  check("commands save a secret without showing it, and start and end a silence", async () => {
    const body = ["--body-file", fileWith("body", "To={to}&Body={text}")];
    const header = ["--header-file", fileWith("header", "X-Key: s3cret")];
    await cluster.redoubt("alert", "channel", "sms", "http://127.0.0.1/sms", ...body, ...header);
    const channels = await cluster.redoubt("alert", "channel", "list");
    expect([channels.sms.header, JSON.stringify(channels).includes("s3cret")]).toEqual(["X-Key", false]);
    await cluster.redoubt("alert", "channel", "remove", "sms");
    const silence = await cluster.redoubt("alert", "silence", "add", "node-2", "--for", "2h", "--reason", "new disk");
    expect(Date.parse(silence.until) - Date.parse(silence.since)).toBe(7_200_000);
    expect(await cluster.redoubt("alert", "silence", "list")).toMatchObject([{ about: "node-2", reason: "new disk" }]);
    await cluster.redoubt("alert", "silence", "remove", silence.silenceId);
    expect(await cluster.redoubt("alert", "silence", "list")).toEqual([]);
  });
}
