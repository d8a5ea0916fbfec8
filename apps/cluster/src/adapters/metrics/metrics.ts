/** Prometheus metrics that are computed on each scrape and cost nothing in between. */
import { Counter, Gauge, Registry } from "prom-client";

export interface MetricDescription {
  /** Lower-case with underscores, starting with "redoubt_"; counters end in "_total". */
  readonly name: string;
  readonly help: string;
  readonly labelNames?: readonly string[];
}

/** One value for each combination of label values. */
export interface LabelledValue {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** The value of a metric at a scrape: a number, or one for each combination of labels. */
export type ReadMetric = () => number | readonly LabelledValue[] | Promise<readonly LabelledValue[]>;

/** Cumulative counts by upper limit, without the bucket for infinity. */
interface HistogramReading {
  readonly buckets: readonly { readonly limit: number; readonly count: number }[];
  readonly count: number;
  readonly sum: number;
}

const NAME = /^redoubt_[a-z0-9_]{1,80}$/;

export class Metrics {
  readonly #registry = new Registry();
  readonly #histograms: (() => string)[] = [];

  /** A number that only grows, until its source restarts. */
  counter({ name, help, labelNames = [] }: MetricDescription, read: ReadMetric): void {
    checkName(name);
    if (!name.endsWith("_total")) throw new RangeError(`counter ${name} must end in "_total"`);
    new Counter({
      name,
      help,
      labelNames: [...labelNames],
      registers: [this.#registry],
      async collect() {
        const values = toList(await read());
        this.reset();
        for (const { labels, value } of values) this.inc({ ...labels }, value);
      },
    });
  }

  /** Registers a value that can go up and down. */
  gauge({ name, help, labelNames = [] }: MetricDescription, read: ReadMetric): void {
    checkName(name);
    new Gauge({
      name,
      help,
      labelNames: [...labelNames],
      registers: [this.#registry],
      async collect() {
        const values = toList(await read());
        this.reset();
        for (const { labels, value } of values) this.set({ ...labels }, value);
      },
    });
  }

  /** For counts that are already in buckets; prom-client's histograms take single observations only. */
  histogram({ name, help }: MetricDescription, read: () => HistogramReading): void {
    checkName(name);
    this.#histograms.push(() => {
      const { buckets, count, sum } = read();
      return [
        `\n# HELP ${name} ${help}`,
        `# TYPE ${name} histogram`,
        ...buckets.map((bucket) => `${name}_bucket{le="${bucket.limit}"} ${bucket.count}`),
        `${name}_bucket{le="+Inf"} ${count}`,
        `${name}_sum ${sum}`,
        `${name}_count ${count}\n`,
      ].join("\n");
    });
  }

  /** All metrics in Prometheus' text format. */
  async exposition(): Promise<string> {
    return [await this.#registry.metrics(), ...this.#histograms.map((render) => render())].join("");
  }

  /** The content type of the exposition. */
  get contentType(): string {
    return this.#registry.contentType;
  }
}

function checkName(name: string): void {
  if (!NAME.test(name)) throw new RangeError(`metric name is ${JSON.stringify(name)}, expected redoubt_[a-z0-9_]`);
}

const toList = (read: Awaited<ReturnType<ReadMetric>>): readonly LabelledValue[] =>
  typeof read === "number" ? [{ labels: {}, value: read }] : read;
