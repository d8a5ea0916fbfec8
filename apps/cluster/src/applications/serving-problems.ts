/** Tries at bundling what regulators and the readers of the OpenAPI document will do with a contract. */
import type { ContractJson, ContractProblem, JsonSchema } from "@redoubt/application/internal";
import { Ajv2020 } from "ajv/dist/2020.js";
import addFormats from "ajv-formats";
import { createHasher } from "../runtime/hasher.ts";
import { serveContract } from "./served-contract.ts";

/** What would keep a server from starting with this contract, by operation. */
export function servingProblems(contract: ContractJson): ContractProblem[] {
  const problems: ContractProblem[] = [];
  // It would warn of formats that only zod knows, such as base64, which come with a pattern.
  const ajv = new Ajv2020({ strict: false, logger: false, validateSchema: false });
  addFormats.default(ajv);
  for (const operation of Object.values(contract.operations)) {
    const alone = { ...contract, operations: { [operation.name]: operation } };
    try {
      const { regulated, openApi } = serveContract({ contract: alone, hash: "" }, createHasher());
      regulated.evaluateAccess(operation.name, "{}");
      for (const schema of documentedSchemas(openApi)) ajv.compile(schema);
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
