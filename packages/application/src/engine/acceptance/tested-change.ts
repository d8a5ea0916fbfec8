/** A change while it is tested. Each check of run-acceptance.ts may rely on what the earlier ones have filled in. */
import type { AcceptanceView } from "../../authoring/views.ts";
import type { ContractJson, OperationContract } from "../../model/contract/contract-json.ts";
import type { Predicates } from "../../model/contract/invariant-contract.ts";
import type { RequestFacts } from "../../model/names/request-facts.ts";
import type { FindConfidential } from "../privacy/confidentiality.ts";
import { viewOf } from "../records/acceptance-view.ts";
import type { AcceptanceApplication, AcceptanceRoutine } from "../records/application.ts";
import type { AcceptanceRecord, PolicyNotes } from "../records/record.ts";
import type { ObjectAccess } from "../scope/access.ts";
import type { Scope } from "../scope/scope.ts";

export interface AcceptanceHelpers {
  /** Searches the caller's store for confidential strings. Without it, the leak check is left to the caller. */
  readonly findConfidential?: FindConfidential;
  /** For a caller that makes the leak check itself: gets the objects whose new values a passed test dictated. */
  readonly onDetermined?: ((objects: readonly string[]) => void) | undefined;
  /** Maps an error thrown by a routine to locations in the developer's sources. */
  readonly framesOf?: ((error: Error) => string) | undefined;
  /** Appends the expected and the actual value to a failure's detail. */
  readonly quotesValues?: boolean;
}

export class TestedChange {
  readonly application: AcceptanceApplication;
  readonly contract: ContractJson;
  readonly predicates: Predicates | undefined;
  readonly helpers: AcceptanceHelpers;
  readonly notes: PolicyNotes = {};
  /** The record with its values as they are stored. */
  readonly stored: AcceptanceRecord;
  /** The record with its values in this version's schemas. It includes the objects that only policies see. */
  upgraded: AcceptanceRecord;
  /** The part of `upgraded` that is in the operation's scope. It has no index objects. */
  inScope: AcceptanceRecord;
  /** The part of `inScope` that the application's functions see. It lacks what Redoubt adds for an account. */
  record: AcceptanceRecord;
  operation!: OperationContract;
  routine: AcceptanceRoutine | undefined;
  access: readonly ObjectAccess[] = [];
  /** An operation whose templates name only fields of its input has no scope. */
  scope: Scope | undefined;
  /** Remembers the IDs that the scope has derived. */
  id: RequestFacts["id"] | undefined;
  /** The name of the refusal in the reply. */
  refusal = "";
  #view: AcceptanceView | undefined;

  constructor(application: AcceptanceApplication, stored: AcceptanceRecord, helpers: AcceptanceHelpers) {
    this.application = application;
    this.contract = application.contract;
    this.predicates = application.predicates;
    this.helpers = helpers;
    this.stored = this.upgraded = this.inScope = this.record = stored;
  }

  get view(): AcceptanceView {
    this.#view ??= viewOf(this.record, this.scope?.results, this.id);
    return this.#view;
  }
}
