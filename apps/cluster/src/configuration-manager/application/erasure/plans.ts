/** The replicas' dry runs. One reads the whole history, which can take longer than a call, so a repeated call joins it. */
import type { ErasureOrder, ErasurePreview } from "@redoubt/shared";
import { withTimeout } from "../../../runtime/async/promises.ts";
import { AdministrationError } from "../../api/actor.ts";
import { previewIdOf } from "../../api/previews.ts";
import type { ErasureLink } from "../../links/erasure-link.ts";

const ANSWER_MS = 5_000;
/** A dry run that nobody has asked for in this time is given up. */
const ABANDONED_MS = 30_000;
/** Previews of erasures that are computed at a time. @limit Retention */
const PREVIEWS_MAX = 8;

export class Plans {
  readonly #link: Pick<ErasureLink, "preview">;
  readonly #running = new Map<string, { readonly plan: Promise<ErasurePreview>; readonly timer: NodeJS.Timeout }>();

  constructor(link: Pick<ErasureLink, "preview">) {
    this.#link = link;
  }

  /** Undefined while the replicas are still searching. */
  async of(order: ErasureOrder): Promise<ErasurePreview | undefined> {
    const key = previewIdOf([order.objects, order.principals, order.heldPrincipals]);
    const running = this.#running.get(key) ?? this.#start(key, order);
    running.timer.refresh();
    const forget = (): void => {
      clearTimeout(running.timer);
      if (this.#running.get(key) === running) this.#running.delete(key);
    };
    const plan = await withTimeout(running.plan, ANSWER_MS, undefined).catch((error: unknown) => {
      forget();
      throw error;
    });
    if (plan) forget();
    return plan;
  }

  #start(key: string, order: ErasureOrder) {
    if (this.#running.size >= PREVIEWS_MAX)
      throw new AdministrationError(
        "unavailable",
        `${PREVIEWS_MAX} other previews are being computed. Try again later.`,
      );
    const stop = new AbortController();
    const timer = setTimeout(() => {
      stop.abort();
      this.#running.delete(key);
    }, ABANDONED_MS).unref();
    const running = { plan: this.#link.preview(order, stop.signal), timer };
    running.plan.catch(() => undefined);
    this.#running.set(key, running);
    return running;
  }
}
