/**
 * Who may do what: which execution server holds which object clusters, in which epoch, with which members.
 *
 *   decisions ──▶ placement ──▶ tickets
 *                  └─ holder gone, other members wanted ──▶ wish for a new epoch ──▶ masters
 *
 * In: the masters' decisions, the manager's list of servers, who was heard from. Out: wishes for other epochs, the tickets
 * under which a server may change objects, and the keys to check them.
 */
export { type Access, findAccess, isSameWay } from "./access.ts";
export { assign, exportAssignments, forgetAmbiguous, restoreAssignments } from "./assignments.ts";
export { reviewPlacement, sendWishes, wishEpoch } from "./epoch-changes.ts";
export {
  HEARD_WITHIN_MS,
  isHeard,
  isHeardWithin,
  isStateFarmHeard,
  isWitness,
  noteHeard,
  ping,
  probe,
} from "./health.ts";
export { moveLeases } from "./lease-moves.ts";
export type { Domain } from "./placement.ts";
export { type Ask, askMember, domainOf, isUsable, openLeases, type Regulator, sendToMasters } from "./state.ts";
export { type ExecutionServer, growRoom, ROOM_MAX } from "./servers.ts";
export { onKeyAsked, sendTicketKey, sendTicketKeys } from "./ticket-keys.ts";
export { chooseTesters, makeTicket, nextAttempt, rotationOf, type TesterQuestion, verdictsNeeded } from "./tickets.ts";
