/** Places the affected requests in columns: each is one to the right of the last request that it depends on. Pure. */

export const NODE = { width: 168, height: 44 } as const;
const GAP = { x: 48, y: 10 } as const;

interface Dependent {
  readonly requestId: string;
  readonly dependsOn: readonly { readonly requestId: string; readonly object: string }[];
}

export interface Layout<Request> {
  readonly nodes: readonly { readonly request: Request; readonly x: number; readonly y: number }[];
  readonly edges: readonly { readonly from: string; readonly to: string; readonly path: string }[];
  readonly width: number;
  readonly height: number;
}

/** `requests` are in the order of history. Edges from requests that are not among them are left out. */
export function layOut<Request extends Dependent>(requests: readonly Request[]): Layout<Request> {
  const places = new Map<string, { column: number; x: number; y: number }>();
  const rows: number[] = [];
  const edges: Layout<Request>["edges"][number][] = [];
  const nodes = requests.map((request) => {
    const causes = [...new Set(request.dependsOn.map(({ requestId }) => requestId))].flatMap((from) => {
      const place = places.get(from);
      return place ? [{ from, ...place }] : [];
    });
    const column = Math.max(-1, ...causes.map((cause) => cause.column)) + 1;
    const row = rows[column] ?? 0;
    rows[column] = row + 1;
    const [x, y] = [column * (NODE.width + GAP.x), row * (NODE.height + GAP.y)];
    places.set(request.requestId, { column, x, y });
    for (const cause of causes) {
      const [startX, startY, endY] = [cause.x + NODE.width, cause.y + NODE.height / 2, y + NODE.height / 2];
      const path = `M${startX} ${startY}C${startX + GAP.x / 2} ${startY} ${x - GAP.x / 2} ${endY} ${x} ${endY}`;
      edges.push({ from: cause.from, to: request.requestId, path });
    }
    return { request, x, y };
  });
  const width = Math.max(0, rows.length * (NODE.width + GAP.x) - GAP.x);
  return { nodes, edges, width, height: Math.max(0, Math.max(0, ...rows) * (NODE.height + GAP.y) - GAP.y) };
}
