/**
 * Builds what a regulator needs from a contract: validators, access rules, routes and the OpenAPI document. The bundler
 * builds it too, so that it can refuse a contract that would stop servers from starting.
 */
import {
  type ContractJson,
  derivedReadsOf,
  pinnedReadsOf,
  indexLayoutOf,
  maskedInputNames,
  conflictRefusal,
  reportedConflict,
  sealedInputProblems,
} from "@redoubt/application/internal";
import type { Hasher, RegulatedApplication, RegulatedOperation } from "@redoubt/protocol";
import { createApplicationPort } from "./application-port.ts";
import { inputFormsOf } from "./input-forms.ts";
import type { LoadedApplication } from "./load-application.ts";
import { fieldsOf } from "./operation-fields.ts";
import { openApiOf } from "./openapi/openapi.ts";
import { ordinaryInputsOf } from "./ordinary-inputs.ts";
import { RouteTable } from "./routes/route-table.ts";
import { createValidators } from "./validators.ts";

type ValidateValue = (operation: string, input: unknown) => ReturnType<RegulatedApplication["validate"]>;

/** One version as the regulator's core and its client API need it. */
export interface ServedContract {
  readonly contract: ContractJson;
  readonly regulated: RegulatedApplication;
  readonly validateValue: ValidateValue;
  readonly routes: RouteTable;
  readonly openApi: unknown;
}

export function serveContract(application: Omit<LoadedApplication, "directory">, hasher: Hasher): ServedContract {
  const { contract } = application;
  const validators = createValidators(contract);
  const operations = new Map(
    Object.entries(contract.operations).map(([name, operation]): [string, RegulatedOperation] => {
      const { allow, holdMs, cpuMs } = operation;
      const fields = fieldsOf(contract, operation);
      return [
        name,
        {
          allow,
          ...fields,
          hasSecrets: operation.secrets !== undefined,
          secretFields: operation.secrets?.fields ?? [],
          maskedFields: maskedInputNames([contract], name),
          isDerived: operation.derived === true,
          ...(contract.withoutHandler?.includes(name) && { hasNoHandler: true }),
          ...(operation.spansClusters && { spansClusters: true }),
          ...(holdMs === undefined ? {} : { holdMs }),
          ...(cpuMs === undefined ? {} : { cpuMs }),
        },
      ];
    }),
  );
  const operationOf = (name: string) => operations.get(name);
  // Operation names come from clients. An unknown one is not an error here; the core responds with 404.
  const validateValue: ValidateValue = (operation, input) => {
    if (!operationOf(operation)) return [];
    const checked = validators.validateInput(operation, input);
    return checked.ok ? [] : checked.problems;
  };
  const regulated: RegulatedApplication = {
    ...createApplicationPort(application, hasher),
    ...inputFormsOf(contract),
    operationOf,
    derivedReads: derivedReadsOf(contract),
    pinnedReads: pinnedReadsOf(contract),
    reportedConflict: (report) => reportedConflict(contract, report),
    refusalFor: (operation, conflict) => conflictRefusal(contract, operation, conflict),
    indexLayout: indexLayoutOf(contract),
    hasUsers: contract.users !== undefined,
    validate: (operation, inputText) =>
      operationOf(operation)?.hasSecrets
        ? sealedInputProblems(contract, operation, JSON.parse(inputText))
        : validateValue(operation, JSON.parse(inputText)),
    ordinaryInputs: (name, ...rest) => {
      const operation = operationOf(name) && contract.operations[name];
      return operation ? ordinaryInputsOf(operation, ...rest) : { onSameObjects: [], onOtherObjects: [] };
    },
    genesisObjects: contract.genesis.map(({ object }) => object),
  };
  const routes = new RouteTable(contract);
  return { contract, regulated, validateValue, routes, openApi: openApiOf(contract) };
}
