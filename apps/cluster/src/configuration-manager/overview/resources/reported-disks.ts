/** Warns of little free space on other hosts, from what their agents report about their data folders. */
import type { NodeView } from "../../membership/views.ts";
import type { Finding, ResourceCheck } from "../health/finding.ts";
import { formatSize, isLow } from "./disks.ts";

export class ReportedDisks implements ResourceCheck {
  readonly #nodes: () => readonly Pick<NodeView, "name" | "address" | "disk">[];
  #findings: readonly Finding[] = [];

  constructor(nodes: () => readonly Pick<NodeView, "name" | "address" | "disk">[]) {
    this.#nodes = nodes;
  }

  get findings(): readonly Finding[] {
    return this.#findings;
  }

  async poll(): Promise<void> {
    // The nodes of the first host share its address and its disk.
    const hosts = this.#nodes().filter(
      (node, at, all) => all.findIndex(({ address }) => address === node.address) === at,
    );
    this.#findings = hosts.flatMap(({ name, disk }): Finding[] => {
      if (disk === undefined || disk.freeBytes === null) return [];
      const space = { sizeBytes: disk.usedBytes + disk.freeBytes, freeBytes: disk.freeBytes, inodes: 0, freeInodes: 0 };
      const subject = `the data folder of ${name}`;
      const wasLow = this.#findings.some((finding) => finding.subject === subject);
      if (!isLow(space, wasLow)) return [];
      const title = `The disk of ${name} is nearly full`;
      const detail = `${formatSize(space.freeBytes)} of ${formatSize(space.sizeBytes)} free`;
      return [{ kind: "disk-low", subject, level: "warning", severity: "warning", title, detail }];
    });
  }
}
