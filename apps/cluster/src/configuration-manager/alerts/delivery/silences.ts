/** Silences suppress alerts about one subject, or about all, until they expire. What is still open then raises its alert. */
import { randomUUID } from "node:crypto";
import type { ManagerOpening } from "@redoubt/database";
import type { Finding } from "@redoubt/protocol";
import { z } from "zod";
import { type Actor, AdministrationError } from "../../api/actor.ts";
import type { ManagerDatabase } from "../../storage/database.ts";
import { TimedSetting } from "../../storage/timed-setting.ts";
import type { NewSilence, Silence } from "./types.ts";

const schema = z.object({
  silenceId: z.string(),
  about: z.string().nullable(),
  reason: z.string(),
  by: z.string(),
  since: z.string(),
  until: z.string(),
});

export class Silences {
  readonly #kept: TimedSetting<Silence>;

  constructor(database: ManagerDatabase) {
    this.#kept = new TimedSetting(database, { setting: "alerts.silences", plural: "silences", schema });
  }

  open(opening: Pick<ManagerOpening, "settings">): void {
    this.#kept.open(opening);
  }

  list(): Silence[] {
    return this.#kept.list();
  }

  /** Until when this finding is silenced (epoch milliseconds); null if it is not. */
  until({ subjects }: Pick<Finding, "subjects">): number | null {
    const ends = this.list().flatMap(({ about, until }) =>
      about === null || subjects.includes(about) ? [Date.parse(until)] : [],
    );
    return ends.length === 0 ? null : Math.max(...ends);
  }

  async add({ about, reason, forMs }: NewSilence, actor: Actor): Promise<Silence> {
    const now = Date.now();
    const silence = {
      silenceId: randomUUID(),
      about,
      reason,
      by: actor.name,
      since: new Date(now).toISOString(),
      until: new Date(now + forMs).toISOString(),
    };
    await this.#kept.add(silence, actor);
    return silence;
  }

  async end(silenceId: string, actor: Actor): Promise<void> {
    if (!(await this.#kept.end((silence) => silence.silenceId === silenceId, actor)))
      throw new AdministrationError("not-found", "There is no such silence, or it has expired.", "silenceId");
  }
}
