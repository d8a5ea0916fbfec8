/** Lists, from all subjects, what depends on the access of the user or API token that created it. */
import type { People } from "./access/people/people.ts";
import type { Grant } from "./access/staff/grants.ts";
import { type ApiTokens, TOKEN_ACTOR } from "./access/tokens/api-tokens.ts";
import type { Role } from "./api/actor.ts";
import { permissionsOf } from "./api/permissions.ts";
import type { Joining } from "./cluster/nodes/joining.ts";
import type { BaseParts } from "./links/base-parts.ts";
import type { Approvals } from "./quarantine/approvals/approvals.ts";
import type { Quarantine } from "./quarantine/review/quarantine.ts";

const ASKING = { release: "quarantine.release", repair: "repair.apply", erasure: "erasure.run" } as const;

interface Subjects extends BaseParts<"database"> {
  readonly joining: Pick<Joining, "list" | "withdraw">;
  readonly quarantine: Quarantine;
}

interface Access {
  readonly tokens: ApiTokens;
  readonly people: Pick<People, "links" | "revokeLink">;
  readonly approvals: Approvals;
}

export async function grantsOf(
  { database, joining, quarantine }: Subjects,
  { tokens, people, approvals }: Access,
  owners: readonly string[],
): Promise<Grant[]> {
  const [allTokens, links, asked, claimants] = await Promise.all([
    tokens.list(),
    // A token makes no links, and can be revoked while the login database is down.
    owners.every((owner) => owner.startsWith(TOKEN_ACTOR)) ? [] : people.links(),
    approvals.all(),
    database.answering((store) => store.openReviews.claimants(new Date())),
  ]);
  return [
    ...allTokens
      .filter(({ state }) => state === "active")
      .map(
        ({ name, role, createdBy }): Grant => ({
          owner: createdBy,
          title: `the API token ${name}`,
          // Administrators lack only this permission of a token's, and read payloads with a reason instead.
          needs: permissionsOf(role as Role).filter((permission) => permission !== "payload.read"),
          actsAs: TOKEN_ACTOR + name,
          end: () => tokens.revoke(name),
        }),
      ),
    ...links.map(
      ({ id, email, by }): Grant => ({
        owner: by,
        title: `the password link for ${email}`,
        needs: ["people.manage"],
        end: () => people.revokeLink(id),
      }),
    ),
    ...joining.list().invitations.map(
      ({ name, invitedBy }): Grant => ({
        owner: invitedBy,
        title: `the invitation of the node ${name}`,
        needs: ["node.manage"],
        end: async () => joining.withdraw(name),
      }),
    ),
    ...asked.map(
      ({ approvalId, kind, title, by }): Grant => ({
        owner: by,
        title: `the request for approval "${title}"`,
        needs: [ASKING[kind]],
        end: (actor, reason) => approvals.answer("withdrawn", { approvalId, reason }, actor),
      }),
    ),
    ...claimants.map(
      (owner): Grant => ({
        owner,
        title: `the claims of ${owner} in the quarantine`,
        needs: ["quarantine.claim"],
        end: (actor) => quarantine.dropClaims(owner, actor),
      }),
    ),
  ];
}
