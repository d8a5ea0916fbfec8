import { expect, test } from "vitest";
import { csvOf } from "./audit-export.ts";

const entry = {
  number: 7,
  at: "2026-01-02T03:04:05.678Z",
  actor: "ada@example.org",
  role: "admin",
  via: "console" as const,
  action: "hosts.block",
  subject: "-1+cmd|'/c calc'!A0",
  reason: '=HYPERLINK("http://x","y")',
  detail: "{}",
  previousHash: "00",
  hash: "ab",
  summary: "Block it",
  outcome: "refused" as const,
  error: "no such host",
};

test("formulas are exported as text, and quotes are escaped", () => {
  const [titles, line] = csvOf([entry]).split("\r\n");
  expect(titles).toBe("number,at,actor,role,via,action,subject,reason,detail,previousHash,hash,summary,outcome,error");
  expect(line).toBe(
    `7,"2026-01-02T03:04:05.678Z","ada@example.org","admin","console","hosts.block","'-1+cmd|'/c calc'!A0","'=HYPERLINK(""http://x"",""y"")","{}","00","ab","Block it","refused","no such host"`,
  );
});

test.each(["=1", "+1", "-1", "@SUM(A1)", "\t=1", "\r=1", " =1", "＝1"])("%j is not treated as a formula", (reason) => {
  expect(csvOf([{ ...entry, reason }])).toContain(`"'${reason}"`);
});
