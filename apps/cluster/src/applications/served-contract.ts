/**
 * Builds what a regulator needs from a contract: validators, access rules, routes and the OpenAPI document. The bundler
 * builds it too, so that it can refuse a contract that would stop servers from starting.
 */
import {
  type ContractJson,
  type ContractProblem,
  derivedReadsOf,
  indexLayoutOf,
  maskedInputNames,
  conflictRefusal,
  reportedConflict,
  type JsonSchema,
  sealedInputProblems,
} from "@redoubt/application/internal";
import type { Hasher, RegulatedApplication, RegulatedOperation } from "@redoubt/protocol";
import { LIMITS } from "@redoubt/shared";
import { createHasher } from "../runtime/hasher.ts";
import { createApplicationPort } from "./application-port.ts";
import { inputFormsOf } from "./input-forms.ts";
import type { LoadedApplication } from "./load-application.ts";
import { fieldsOf } from "./operation-fields.ts";
import { openApiOf } from "./openapi/openapi.ts";
import { ordinaryInputsOf } from "./ordinary-inputs.ts";
import { RouteTable } from "./routes/route-table.ts";
import { schemaCompiler } from "./schema-validators.ts";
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
      const { allow, onQuarantine, holdMs, cpuMs } = operation;
      const hold = onQuarantine === "hold" ? { holdMs: holdMs ?? LIMITS.defaultHoldMs } : {};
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
          ...hold,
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
    verifiesFailures: contract.verifiesFailures === true,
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

/** What would keep a server from starting with this contract, by operation. */
export function servingProblems(contract: ContractJson): ContractProblem[] {
  const problems: ContractProblem[] = [];
  const compile = schemaCompiler();
  for (const operation of Object.values(contract.operations)) {
    const alone = { ...contract, operations: { [operation.name]: operation } };
    try {
      const { regulated, openApi } = serveContract({ contract: alone, hash: "" }, createHasher());
      regulated.evaluateAccess(operation.name, "{}");
      for (const schema of documentedSchemas(openApi)) compile(schema);
    } catch (error) {
      const message = `servers cannot load it: ${error instanceof Error ? error.message : String(error)}`;
      problems.push({ where: `operation ${operation.name}`, field: "input", message });
    }
  }
  return problems;
}

/** Schemas of inputs and replies as readers of the document find them. */
function documentedSchemas(openApi: unknown): JsonSchema[] {
  const { paths, components } = openApi as {
    paths: Readonly<Record<string, { post?: { requestBody?: Body; responses: Readonly<Record<string, Body>> } }>>;
    components: unknown;
  };
  return Object.values(paths).flatMap(({ post }) =>
    post ? [post.requestBody, post.responses["200"]].flatMap((body) => schemaOf(body, components)) : [],
  );
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema: JsonSchema }>>;
}

const schemaOf = (body: Body | undefined, components: unknown): JsonSchema[] => {
  const schema = body?.content?.["application/json"]?.schema;
  return schema ? [{ ...schema, components }] : [];
};
