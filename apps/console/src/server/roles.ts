/**
 * Each role's permissions on users and sessions in the login database. The manager decides permissions on the cluster.
 *
 * Impersonation, which better-auth would allow administrators, is disabled: the manager's records would otherwise name
 * a user who made no decision.
 */
import { createAccessControl } from "better-auth/plugins/access";
import { adminAc, defaultStatements, userAc } from "better-auth/plugins/admin/access";

export const accessControl = createAccessControl(defaultStatements);

const ordinary = accessControl.newRole(userAc.statements);

export const people = {
  viewer: ordinary,
  operator: ordinary,
  reviewer: ordinary,
  approver: ordinary,
  auditor: ordinary,
  admin: accessControl.newRole({
    ...adminAc.statements,
    user: adminAc.statements.user.filter((action) => !action.startsWith("impersonate")),
  }),
};
