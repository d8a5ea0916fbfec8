/** A real OTLP/HTTP receiver on a loopback address: MLflow's tracking server, from conda-forge, with its usage reports off. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { startCommand } from "../harness/command.ts";
import { until } from "../harness/wait.ts";
import { installFromCondaForge } from "../support/conda-forge.ts";

/** Kept between runs. Nothing is installed on the machine. */
const WORK_FOLDER = process.env.E2E_TRACING_FOLDER || "/var/tmp/redoubt-tracing";
const PACKAGES = "mlflow=3.10.1 python=3.12";
const START_MS = 180_000;

/** For OTEL_EXPORTER_OTLP_HEADERS. The receiver refuses spans without it. */
export const RECEIVER_HEADER = "x-mlflow-experiment-id=0";

export interface ReceivedSpan {
  readonly traceId: string;
  readonly id: string;
  readonly parent: string;
  readonly name: string;
  /** Milliseconds since 1970. */
  readonly from: number;
  readonly to: number;
  readonly isError: boolean;
  readonly attributes: Readonly<Record<string, unknown>>;
  readonly events: readonly unknown[];
}

export interface Receiver {
  readonly endpoint: string;
  /** Empty if the receiver does not know the trace. */
  spansOf(traceId: string): Promise<ReceivedSpan[]>;
  signal(name: NodeJS.Signals): void;
  stop(): Promise<void>;
}

export async function startReceiver(folder: string, port: number): Promise<Receiver> {
  const bin = join(await installFromCondaForge(WORK_FOLDER, PACKAGES), "bin");
  mkdirSync(folder, { recursive: true });
  const environment = {
    PATH: bin,
    HOME: folder,
    MLFLOW_DISABLE_TELEMETRY: "true",
    DO_NOT_TRACK: "true",
    MLFLOW_SERVER_ENABLE_JOB_EXECUTION: "false",
  };
  const flags = ["--host", "127.0.0.1", "--port", String(port), "--workers", "1"];
  flags.push("--backend-store-uri", `sqlite:///${join(folder, "traces.db")}`, "--artifacts-destination", folder);
  const server = startCommand([join(bin, "mlflow"), "server", ...flags], { environment, limitMs: 0 });
  const stop = async (): Promise<void> => {
    server.signal("SIGKILL");
    await server.ended;
  };
  const url = `http://127.0.0.1:${port}`;
  await until("the receiver answers", START_MS, async () => (await fetch(`${url}/health`)).ok || undefined).catch(
    async (cause: unknown) => {
      await stop();
      throw new Error(server.output.stderr.slice(-2_000), { cause });
    },
  );
  return { endpoint: `${url}/v1/traces`, spansOf: (traceId) => spansOf(url, traceId), signal: server.signal, stop };
}

/** OTLP's span, in protobuf's JSON form. */
interface OtlpSpan {
  readonly trace_id: string;
  readonly span_id: string;
  readonly parent_span_id?: string;
  readonly name: string;
  readonly start_time_unix_nano: number;
  readonly end_time_unix_nano: number;
  readonly status?: { readonly code?: string };
  readonly attributes?: readonly { readonly key: string; readonly value: object }[];
  readonly events?: readonly unknown[];
}

async function spansOf(url: string, traceId: string): Promise<ReceivedSpan[]> {
  const response = await fetch(`${url}/api/3.0/mlflow/traces/get?trace_id=tr-${traceId}&allow_partial=true`);
  const text = await response.text();
  if (response.status === 404) return [];
  if (!response.ok) throw new Error(`the receiver answered ${response.status}: ${text}`);
  const hex = (base64 = ""): string => Buffer.from(base64, "base64").toString("hex");
  return (JSON.parse(text).trace.spans ?? []).map((span: OtlpSpan) => ({
    traceId: hex(span.trace_id),
    id: hex(span.span_id),
    parent: hex(span.parent_span_id),
    name: span.name,
    from: Number(span.start_time_unix_nano) / 1e6,
    to: Number(span.end_time_unix_nano) / 1e6,
    isError: span.status?.code === "STATUS_CODE_ERROR",
    attributes: Object.fromEntries((span.attributes ?? []).map(({ key, value }) => [key, Object.values(value)[0]])),
    events: span.events ?? [],
  }));
}
