/** A short, user-maintained list stored with the cluster's settings. Each entry is dropped when it expires. */
import type { ManagerOpening } from "@redoubt/database";
import { z } from "zod";
import { type Actor, AdministrationError } from "../api/actor.ts";
import type { ManagerDatabase } from "./database.ts";

const ENTRIES_MAX = 100;

interface Kind<Entry> {
  readonly setting: string;
  /** The plural noun for messages, such as `silences`. */
  readonly plural: string;
  readonly schema: z.ZodType<Entry>;
}

export class TimedSetting<Entry extends { readonly until: string }> {
  readonly #database: ManagerDatabase;
  readonly #kind: Kind<Entry>;
  #all: readonly Entry[] = [];

  constructor(database: ManagerDatabase, kind: Kind<Entry>) {
    this.#database = database;
    this.#kind = kind;
  }

  open({ settings }: Pick<ManagerOpening, "settings">): void {
    const { setting, schema } = this.#kind;
    this.#all = z.array(schema).safeParse(settings.get(setting) ?? []).data ?? [];
  }

  list(): Entry[] {
    const now = new Date().toISOString();
    return this.#all.filter(({ until }) => until > now);
  }

  async add(entry: Entry, actor: Actor): Promise<void> {
    const others = this.list();
    if (others.length >= ENTRIES_MAX)
      throw new AdministrationError(
        "refused",
        `There are ${ENTRIES_MAX} ${this.#kind.plural}; end some of them first.`,
      );
    await this.#save([...others, entry], actor);
  }

  /** False if there is no such entry, or it has expired. */
  async end(isMatch: (entry: Entry) => boolean, actor: Actor): Promise<boolean> {
    const entries = this.list();
    const others = entries.filter((entry) => !isMatch(entry));
    if (others.length === entries.length) return false;
    await this.#save(others, actor);
    return true;
  }

  async #save(entries: readonly Entry[], { name }: Actor): Promise<void> {
    await this.#database.answering((store) => store.settings.set(this.#kind.setting, entries, name, new Date()));
    this.#all = entries;
  }
}
