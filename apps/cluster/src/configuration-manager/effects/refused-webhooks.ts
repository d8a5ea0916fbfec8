import type { RefusedWebhooks } from "@redoubt/shared";
import type { Registry } from "../membership/registry.ts";

/** Summed by name, because every regulator verifies the webhooks that it receives. */
export function refusedWebhooksOf(registry: Pick<Registry, "of">): RefusedWebhooks[] {
  const sums = new Map<string, RefusedWebhooks>();
  const running = registry.of("traffic-regulator").filter(({ state }) => state !== "down");
  for (const refused of running.flatMap(({ health }) => health?.refusedWebhooks ?? [])) {
    const { count = 0, isFailing = false } = sums.get(refused.name) ?? {};
    sums.set(refused.name, { ...refused, count: count + refused.count, isFailing: isFailing || refused.isFailing });
  }
  return [...sums.values()];
}
