/** Lines as the tools' own documentation describes them. */
import type { Detector } from "@redoubt/shared";
import { describe, expect, test } from "vitest";
import { createLineReader } from "./formats.ts";

const read = (detector: Detector, line: unknown) =>
  createLineReader(detector)(typeof line === "string" ? line : JSON.stringify(line));
const warning = (text: string) => ({ severity: "warning", text });
const notice = (text: string) => ({ severity: "notice", text });

describe("AIDE", () => {
  test.each([
    ["f+++++++++++++++++: /srv/new file", "new file /srv/new file"],
    ["d-----------------: /srv/gone", "removed file /srv/gone"],
    ["f > ... ....H.. . : /etc/passwd", "changed file /etc/passwd"],
    ["f = p.. mc..H.. A : /usr/bin/a: b", "changed file /usr/bin/a: b"],
    ["f =.... .....H.. .F: /srv/moved", "changed file /srv/moved"],
    ["f++++++++++++++++++: /srv/0.19", "new file /srv/0.19"],
    ["P = p..           : /srv/port", "changed file /srv/port"],
    ["added: /srv/new file", "new file /srv/new file"],
    ["removed: /srv/gone", "removed file /srv/gone"],
    ["changed: /srv/a: /b", "changed file /srv/a: /b"],
    ["changed: /srv/carriage\rreturn", "changed file /srv/carriage\rreturn"],
    ['    "/srv/gone": "removed",', "removed file /srv/gone"],
    ['    "/srv/moved": "f =.... .....H.. .F"', "changed file /srv/moved"],
    ['    "/etc/passwd": "f > ... ....H.. . ",', "changed file /etc/passwd"],
    ['    "/srv/with \\"quotes\\"": "f+++++++++++++++++"', 'new file /srv/with "quotes"'],
    ['    "/srv/bell\u0007": "f-----------------"', "removed file /srv/bell\u0007"],
  ])("%s", (line, text) => expect(read("aide", line)).toEqual(warning(text)));

  test.each([
    "Start timestamp: 2026-01-01 06:25:01 +0000 (AIDE 0.18.3)",
    "AIDE found NO differences between database and filesystem. Looks okay!!",
    "File: /etc/passwd",
    "Character device: /dev/null",
    " SHA256    : h0KPxSKAPTEGXnvOPPA/5HUJZjHl4Hu9 | tyz215GBMPdTR/8Pi26f3gBO5tf8Jq+Q",
    '    "/etc/passwd": {',
    '        "old": "f > ... ....H.. . "',
  ])("no finding: %s", (line) => expect(read("aide", line)).toBeNull());

  const readAll = (lines: readonly string[]) => lines.map(createLineReader("aide")).filter((each) => each !== null);
  const start = "Start timestamp: 2026-01-01 06:25:01 +0000 (AIDE 0.19.1)";
  const differences = "AIDE found differences between database and filesystem!!";
  const end = "End timestamp: 2026-01-01 06:25:02 +0000 (run time: 0m 1s)";
  const unlisted = warning("differences found, but the report does not list the files");

  test("JSON lists name the change once, before their files", () => {
    const lines = ['  "added": [', '    "/a",', '    "/b"', "  ],", '  "removed": [', '    "/c"', "  ],"];
    expect(readAll(lines)).toEqual(["new file /a", "new file /b", "removed file /c"].map(warning));
  });

  test("differences are a finding even if no entry is listed or understood", () => {
    expect(readAll([differences])).toEqual([unlisted]);
    expect(readAll([start, differences, "Report level: summary", end])).toEqual([unlisted]);
    expect(readAll([start, differences, "modified -> /a", end])).toEqual(["unreadable", unlisted]);
    expect(readAll([start, differences, "added: /a", end])).toEqual([warning("new file /a")]);
  });
});

describe("auditd", () => {
  const record = (type: string, fields: string) => `type=${type} msg=audit(1767225600.123:4711): ${fields}`;
  const call = (key: string, exe = '"/usr/bin/vi"', success = "yes") =>
    record("SYSCALL", `arch=c000003e syscall=257 success=${success} auid=1000 comm="vi" exe=${exe} key=${key}`);

  test("only rules with a Redoubt key and kernel anomalies are findings", () => {
    expect(read("auditd", call('"redoubt-accounts"'))).toEqual(
      warning("redoubt-accounts: done by /usr/bin/vi (user 1000)"),
    );
    expect(read("auditd", call('"redoubt-accounts"', '"/usr/bin/vi"', "no"))).toEqual(
      warning("redoubt-accounts: refused to /usr/bin/vi (user 1000)"),
    );
    expect(read("auditd", call('"delete"'))).toBeNull();
    expect(read("auditd", call("(null)"))).toBeNull();
    expect(read("auditd", record("ANOM_PROMISCUOUS", 'dev=eth0 prom=256 exe="/usr/bin/tcpdump"'))).toEqual(
      warning("ANOM_PROMISCUOUS by /usr/bin/tcpdump"),
    );
    expect(read("auditd", record("CWD", 'cwd="/root"'))).toBeNull();
  });

  const hex = (text: string) => Buffer.from(text).toString("hex").toUpperCase();
  const enriched = '\u001dARCH=x86_64 SYSCALL=openat AUID="ann" UID="root"';

  test.each([
    ["redoubt-x\u0001identity", "redoubt-x"],
    ["identity\u0001redoubt-x", "redoubt-x"],
    ["redoubt-x\u0001identity\u0001redoubt-y", "redoubt-x, redoubt-y"],
    ["redoubt x", "redoubt x"],
  ])("a rule with the keys %j, raw and enriched", (keys, shown) => {
    for (const line of [call(hex(keys)), call(hex(keys)) + enriched, call(hex(keys)).replace("SYSCALL", "URINGOP")])
      expect(read("auditd", line)).toEqual(warning(`${shown}: done by /usr/bin/vi (user 1000)`));
  });

  test("other keys do not count in any form", () => {
    for (const key of [hex("identity\u0001not-redoubt"), "(null)", '"identity"'])
      expect(read("auditd", call(key) + enriched)).toBeNull();
  });

  test.each([
    ["INTEGRITY_POLICY_RULE", "action=measure func=BPRM_CHECK res=1", false],
    ["INTEGRITY_STATUS", 'op=policy_update cause=completed comm="systemd" res=1 errno=0', false],
    ["INTEGRITY_RULE", 'file="/usr/bin/ls" hash="sha256:00" comm="bash"', false],
    ["UNKNOWN[1807]", `action=measure res=1${enriched}`, false],
    ["UNKNOWN[1334]", "prog-id=7 op=LOAD", false],
    ["INTEGRITY_DATA", 'op=appraise_data cause=invalid-hash comm="sh" name="/x res=1" res=0 errno=0', true],
    ["INTEGRITY_PCR", `op=invalid_pcr cause=ToMToU comm="sh" res=0${enriched}`, true],
    ["UNKNOWN[1703]", 'op=fifo_create comm="sh" res=0', true],
  ])("%s %j is a finding: %s", (type, fields, isFinding) => {
    expect(read("auditd", record(type, fields))).toEqual(isFinding ? warning(`${type} by sh`) : null);
  });

  test("names with a space are decoded from hexadecimal", () => {
    const exe = Buffer.from("/tmp/a b").toString("hex").toUpperCase();
    expect(read("auditd", `node=db-1 ${call('"redoubt"', exe)}`)).toEqual(
      warning("redoubt: done by /tmp/a b (user 1000)"),
    );
  });
});

test("Falco, by its priority", () => {
  const event = (priority: string) => ({
    hostname: "db-1",
    output: "A shell was started in a container (user=root)",
    output_fields: { "user.name": "root" },
    priority,
    rule: "Terminal shell in container",
    source: "syscall",
    tags: ["shell"],
    time: "2026-01-01T00:00:00.000000000Z",
  });
  const text = "Terminal shell in container: A shell was started in a container (user=root)";
  expect(read("falco", event("Critical"))).toEqual(warning(text));
  expect(read("falco", event("Notice"))).toEqual(notice(text));
  expect(read("falco", event("Informational"))).toBeNull();
});

test("Suricata, alerts by their severity", () => {
  const alert = (severity: number) => ({
    timestamp: "2026-01-01T00:00:00.000000+0000",
    flow_id: 586497171462735,
    event_type: "alert",
    src_ip: "192.0.2.4",
    src_port: 50096,
    dest_ip: "198.51.100.5",
    dest_port: 80,
    proto: "TCP",
    alert: { action: "allowed", gid: 1, signature_id: 2018358, rev: 10, signature: "A test", category: "x", severity },
  });
  const text = "A test (2018358), from 192.0.2.4 to 198.51.100.5 port 80";
  expect([1, 2, 3].map((severity) => read("suricata", alert(severity)))).toEqual([warning(text), notice(text), null]);
  expect(read("suricata", { ...alert(1), event_type: "flow" })).toBeNull();
});

test("Wazuh, by its level", () => {
  const alert = (level: number) => ({
    timestamp: "2026-01-01T00:00:00.000+0000",
    rule: { level, description: "Integrity checksum changed.", id: "550", groups: ["ossec", "syscheck"] },
    agent: { id: "001", name: "db-1" },
    syscheck: { path: "/etc/passwd", event: "modified" },
    location: "syscheck",
  });
  const text = (level: number) => `Integrity checksum changed. /etc/passwd on db-1 (rule 550, level ${level})`;
  expect([12, 7, 3].map((level) => read("wazuh", alert(level)))).toEqual([warning(text(12)), notice(text(7)), null]);
});

test("a line in none of these formats is reported as unreadable", () => {
  const garbage = ["\u0000\ufffd", "{", "[1]", '{"alert":1', '{"event_type":"alert","alert":7}', "type=SYSCALL"];
  const notUnderstood = {
    auditd: garbage,
    falco: [...garbage, '{"rule":"x","priority":"constructor"}'],
    wazuh: garbage,
    suricata: garbage,
    aide: [garbage[0], garbage[2], garbage[3], garbage[5]],
  } as const;
  for (const [detector, lines] of Object.entries(notUnderstood))
    for (const line of lines) expect(read(detector as Detector, line), `${detector}: ${line}`).toBe("unreadable");
});
