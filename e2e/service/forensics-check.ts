/** After an attack, the command line and the console both show the invalid version that it wrote. */
import { strict as assert } from "node:assert";
import { expect } from "vitest";
import type { Json } from "../harness/http.ts";
import type { LocalCluster } from "../harness/local-cluster.ts";
import { check, type Need } from "../harness/suite.ts";
import { until } from "../harness/wait.ts";

const POLL_TIMEOUT_MS = 15_000;

/**
 * @param needs the attack, and whatever else `when` refers to
 * @param filter for when the version is no longer among the newest
 */
export function checkForensics(
  cluster: LocalCluster,
  when: string,
  needs: Need[],
  filter: { status?: "invalid" } = {},
) {
  let requestId = "";
  let failedCheck = "";
  let server = "";
  const recorded = check(`the server that ran the attack is recorded ${when}`, needs, async () => {
    const items = await cluster.redoubt("quarantine", "list");
    const attack = items.find(
      ({ operation, client }: Json) => operation === "import-statement" && client === "mallory",
    );
    assert.ok(attack, "the request is quarantined");
    requestId = attack.requestId;
    failedCheck = attack.check;
    const value = await cluster.redoubt("request", "show", attack.requestId);
    server = value.attempts.find(({ kind }: Json) => kind === "attempt").executionServer;
    return server;
  });
  const poisoned = (page: Json) => page.versions.filter((each: Json) => each.requestId === requestId);
  check(`state list --server explains the invalid version ${when}`, [recorded], async () => {
    const version = await until("an invalid version", POLL_TIMEOUT_MS, async () => {
      const filters = Object.entries(filter).flatMap(([name, value]) => [`--${name}`, value]);
      const args = ["state", "list", "--server", server, "--last", "1h", "--limit", "500", ...filters];
      const value = await cluster.redoubt(...args);
      return poisoned(value)[0];
    });
    expect(version.status).toBe("invalid");
    expect(version.executionServer).toBe(server);
    expect(version.object).toMatch(/^account\/\d+$/);
    assert.ok(version.why.includes(`(${failedCheck})`), `${version.why} names ${failedCheck}`);
    expect(version.why).toMatch(/aborted in slot \d+; its request is closed/);
    return version.why;
  });
  check(`the other state queries show the invalid version ${when}`, [recorded], async () => {
    const ofRequest = await cluster.redoubt("state", "list", "--request", requestId);
    assert.ok(poisoned(ofRequest).length > 0);
    assert.ok(
      ofRequest.reads.some(({ status }: Json) => status === "invalid"),
      "what it read is listed too",
    );
    const invalid = await cluster.redoubt("state", "list", "--status", "invalid");
    expect([...new Set(invalid.versions.map(({ status }: Json) => status))]).toStrictEqual(["invalid"]);
    const { object } = poisoned(invalid)[0];
    const history = await cluster.redoubt("state", "show", object, "--limit", "200");
    const shown = history.versions.find((each: Json) => each.requestId === requestId);
    expect(shown?.status).toBe("invalid");
    return `${poisoned(ofRequest).length} versions, one of ${object}`;
  });
  check(`the State page gets the invalid version ${when}`, [recorded], async () => {
    const from = new Date(Date.now() - 3_600_000).toISOString();
    const page = await cluster.api.state.versions.query({ executionServer: server, from, limit: 500, ...filter });
    expect(poisoned(page)[0]?.status).toBe("invalid");
  });
}
