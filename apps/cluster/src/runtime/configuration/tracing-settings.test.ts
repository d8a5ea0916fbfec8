import { expect, test } from "vitest";
import { CLOSED, listenerSettings } from "./listener-settings.ts";
import { tracingOf } from "./tracing-settings.ts";

test("flags replace saved values one by one, and none clears one", () => {
  const saved = tracingOf(undefined, { traceEndpoint: "http://127.0.0.1:4318", traceRatio: "0" });
  expect(saved).toEqual({ endpoint: "http://127.0.0.1:4318/v1/traces", ratio: 0 });
  expect(tracingOf(saved, { traceLimit: "5" })).toEqual({ ...saved, limit: 5 });
  expect(tracingOf(saved, { traceEndpoint: "https://127.0.0.1/otlp" })?.endpoint).toBe("https://127.0.0.1/otlp");
  expect(tracingOf(saved, { traceEndpoint: "none" })).toEqual({ ratio: 0 });
  expect(tracingOf(saved, { traceEndpoint: "none", traceRatio: "none" })).toBeUndefined();
});

test("without an endpoint the regulators' settings stay the same, so that they do not restart", () => {
  expect(listenerSettings({ ...CLOSED, tracing: { ratio: 1 } })).toEqual(listenerSettings(undefined));
});

test.each([
  [
    "traceEndpoint",
    "--trace-endpoint",
    ["localhost:4318", "grpc://a", "http://u:p@a", "http://a?key=1", "", "http://a#b"],
  ],
  ["traceEndpoint", "--trace-endpoint", [`http://a/${"b".repeat(2_048)}`]],
  ["traceRatio", "--trace-ratio", ["", "-0.1", "1.01", "5%", "0,5", "NaN"]],
  ["traceLimit", "--trace-limit", ["", "0", "1001", "1.5", "1e2"]],
])("a bad %s is refused", (key, flag, values) => {
  for (const value of values) expect(() => tracingOf(undefined, { [key]: value }), value).toThrow(`${flag}: `);
});
