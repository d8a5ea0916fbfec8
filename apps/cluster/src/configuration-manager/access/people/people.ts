/** Console users: applies administrators' changes to the login database. */
import { isTransient } from "@redoubt/database";
import { type AuthClient, AuthPeople, type ChangeOutcome, type PersonRow } from "@redoubt/database/auth";
import { type Actor, AdministrationError, type Role, roles } from "../../api/actor.ts";
import type { Roster } from "../staff/staff.ts";
import type { LoginDatabase } from "./sessions.ts";
import type { PasswordLink, Person } from "./types.ts";

export interface PeopleParts {
  /** Undefined until the login database is created. */
  readonly client: () => AuthClient | undefined;
  /** The console's URL for users. */
  readonly consoleUrl: () => string;
  readonly database?: Pick<LoginDatabase, "isCurrent" | "recorded">;
}

export class People {
  readonly #parts: PeopleParts;

  constructor(parts: PeopleParts) {
    this.#parts = parts;
  }

  async list(): Promise<Person[]> {
    const rows = await this.#asking((people) => people.list(new Date()));
    return rows.map(personOf);
  }

  async roster(): Promise<Roster> {
    return new Map((await this.list()).map(({ email, role, state }) => [email, state === "disabled" ? null : role]));
  }

  async invite(
    person: { email: string; name: string; role: Role },
    forMs: number,
    actor: Actor,
  ): Promise<PasswordLink> {
    const email = addressOf(person.email);
    const isNew = await this.#changing((people) => people.add({ ...person, email }));
    if (!isNew)
      throw new AdministrationError("conflict", `${email} already has an account; create a new link instead`, "email");
    return this.openLink(email, forMs, actor);
  }

  async openLink(address: string, forMs: number, actor: Actor): Promise<PasswordLink> {
    const email = addressOf(address);
    const until = new Date(Date.now() + forMs);
    const earlier = (await this.links()).find((link) => link.email === email);
    const token = await this.#changing((people) => people.openLink(email, until, actor.name));
    if (token === undefined) throw unknown(email);
    // The token is in the URL fragment, which reaches neither server logs nor proxy logs.
    return {
      email,
      link: `${this.#parts.consoleUrl()}/join#${token}`,
      until: until.toISOString(),
      ...(earlier && { replacesLinkOf: earlier.by }),
    };
  }

  links(): ReturnType<AuthPeople["links"]> {
    return this.#asking((people) => people.links(new Date()));
  }

  revokeLink(id: string): Promise<void> {
    return this.#changing((people) => people.revokeLink(id));
  }

  setRole(address: string, role: Role): Promise<Person> {
    return this.#change(address, (people, email) => people.setRole(email, role));
  }

  async disable(address: string, reason: string, { name }: Actor): Promise<Person> {
    if (addressOf(address) === name)
      throw new AdministrationError("refused", "You would lock yourself out. Ask another administrator to do this.");
    return this.#change(address, (people, email) => people.disable(email, reason));
  }

  enable(address: string): Promise<Person> {
    return this.#change(address, (people, email) => people.enable(email));
  }

  removeSecondFactor(address: string): Promise<Person> {
    return this.#change(address, (people, email) => people.removeSecondFactor(email));
  }

  async endSessions(address: string, sessionId?: string): Promise<{ ended: number }> {
    const email = addressOf(address);
    const ended = await this.#changing((people) => people.endSessions(email, sessionId));
    if (ended === undefined) throw unknown(email);
    return { ended };
  }

  revokeLogins(): Promise<void> {
    return this.#changing((people) => people.revokeLogins());
  }

  async #change(address: string, work: (people: AuthPeople, email: string) => Promise<ChangeOutcome>): Promise<Person> {
    const email = addressOf(address);
    const outcome = await this.#changing((people) => work(people, email));
    if (outcome === "unknown") throw unknown(email);
    if (outcome === "last-administrator")
      throw new AdministrationError("refused", `${email} is the only administrator who can log in.`);
    const person = (await this.list()).find((each) => each.email === email);
    if (person === undefined) throw unknown(email);
    return person;
  }

  #changing<Value>(work: (people: AuthPeople) => Promise<Value>): Promise<Value> {
    return this.#asking(async (people) => {
      const value = await work(people);
      await this.#parts.database?.recorded();
      return value;
    });
  }

  async #asking<Value>(work: (people: AuthPeople) => Promise<Value>): Promise<Value> {
    const client = this.#parts.client();
    const unavailable = "The login database is unavailable; try again in a moment.";
    if (client === undefined) throw new AdministrationError("unavailable", unavailable);
    try {
      if ((await this.#parts.database?.isCurrent()) === false)
        throw new AdministrationError("unavailable", unavailable);
      return await work(new AuthPeople(client));
    } catch (error) {
      if (isTransient(error)) throw new AdministrationError("unavailable", unavailable);
      throw error;
    }
  }
}

/** better-auth stores addresses in lower case. */
export const addressOf = (typed: string): string => typed.trim().toLowerCase();

const unknown = (email: string): AdministrationError =>
  new AdministrationError("not-found", `No user has the address ${email}.`, "email");

function personOf(row: PersonRow): Person {
  return {
    email: row.email,
    name: row.name,
    role: roles.find((role) => role === row.role) ?? "viewer",
    state: row.isDisabled ? "disabled" : row.isRevoked ? "revoked" : row.hasJoined ? "active" : "invited",
    hasSecondFactor: row.hasSecondFactor,
    since: row.createdAt.toISOString(),
    linkUntil: row.linkUntil?.toISOString() ?? null,
    sessions: row.sessions.map(({ id, ipAddress, userAgent, createdAt, expiresAt }) => ({
      sessionId: id,
      address: ipAddress === "" ? null : ipAddress,
      browser: userAgent === "" ? null : userAgent,
      since: createdAt.toISOString(),
      until: expiresAt.toISOString(),
    })),
  };
}
