import { describe, expect, it } from "vitest";
import { Metrics } from "./index.ts";

describe("Metrics", () => {
  it("shows counters and gauges with the values they have when asked", async () => {
    const metrics = new Metrics();
    let frames = 3;
    metrics.counter({ name: "redoubt_frames_total", help: "Frames received" }, () => frames);
    metrics.gauge({ name: "redoubt_pending_bytes", help: "Bytes that wait", labelNames: ["peer"] }, async () => [
      { labels: { peer: "a" }, value: 1 },
      { labels: { peer: "b" }, value: frames },
    ]);
    expect(await metrics.exposition()).toContain("redoubt_frames_total 3\n");
    frames = 5;
    const later = await metrics.exposition();
    expect(later).toContain("redoubt_frames_total 5\n");
    expect(later).toContain('redoubt_pending_bytes{peer="b"} 5\n');
    expect(metrics.contentType).toContain("text/plain");
  });

  it("drops labelled values that are no longer there", async () => {
    const metrics = new Metrics();
    let peers = ["a", "b"];
    const read = () => peers.map((peer) => ({ labels: { peer }, value: 1 }));
    metrics.gauge({ name: "redoubt_connected", help: "Connections", labelNames: ["peer"] }, read);
    expect(await metrics.exposition()).toContain('peer="b"');
    peers = ["a"];
    expect(await metrics.exposition()).not.toContain('peer="b"');
  });

  it("refuses names without the redoubt_ prefix, and counters without the _total suffix", () => {
    const metrics = new Metrics();
    expect(() => metrics.gauge({ name: "bytes", help: "" }, () => 0)).toThrow('metric name is "bytes"');
    expect(() => metrics.counter({ name: "redoubt_frames", help: "" }, () => 0)).toThrow('must end in "_total"');
  });
});
