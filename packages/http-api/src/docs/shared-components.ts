/** Moves the schemas, the error response and repeated parameters to an OpenAPI document's components. */
import { PROBLEM_TYPES, ProblemSchema } from "@vitrine/api";
import { objectOf, ownValue } from "@vitrine/core";
import { NamedSchemas, pascalCase } from "./named-schemas.ts";
import {
  type Message,
  type OpenApi,
  type Operation,
  operationsOf,
  type Parameter,
  type Schema,
} from "./openapi-document.ts";

const PROBLEM = "application/problem+json";
/** The slugs are text and not an enum, because a generated client must accept those of a later release. */
const PROBLEM_DESCRIPTION =
  "Every error, listed or not, is a problem document (RFC 9457). Its slug names a Kafka error, or is one of: " +
  Object.keys(PROBLEM_TYPES).join(" ");

export function shareComponents(document: OpenApi): void {
  const operations = operationsOf(document).map(({ operation }) => operation);
  const schemas = new NamedSchemas();
  const content = { [PROBLEM]: { schema: schemas.refer(ProblemSchema as object as Schema, "Problem") } };
  for (const operation of operations) {
    const nameSchemas = (message: Message | undefined, suffix: string) => {
      for (const media of Object.values(message?.content ?? {}))
        media.schema = schemas.refer(media.schema, pascalCase(operation.operationId ?? "") + suffix);
    };
    operation.responses = withSharedErrors(operation.responses);
    nameSchemas(operation.requestBody, "Request");
    for (const response of Object.values(operation.responses)) nameSchemas(response, "Response");
    for (const parameter of (operation.parameters ?? []) as Parameter[]) {
      parameter.schema = schemas.refer(parameter.schema, pascalCase(parameter.name));
      if (!parameter.required) delete parameter.required;
    }
  }
  Object.assign(document.components, {
    schemas: objectOf(schemas.byName),
    parameters: shareParameters(operations),
    responses: { Problem: { description: PROBLEM_DESCRIPTION, content } },
  });
}

/** All errors have the same body, and a reference for each status would take a fifth of the document. */
function withSharedErrors(responses: Operation["responses"]): Operation["responses"] {
  const errors = Object.keys(responses).filter((status) => ownValue(responses, status)!.content?.[PROBLEM]);
  const others = Object.entries(responses).filter(([status]) => !errors.includes(status));
  // A generator omits a response whose media types it cannot parse, and its client would take that for an error.
  const types = Object.keys(responses[200]?.content ?? {});
  if (types.length > 0 && !types.some((type) => /^text\/|\/(json|octet-stream)$/.test(type)))
    others.push(["2XX", { description: "Success, for clients that do not parse this media type" }]);
  const description = errors.length === 0 ? "Error" : `Errors ${errors.join(" ")}`;
  return { ...objectOf(others), default: { $ref: "#/components/responses/Problem", description } };
}

function shareParameters(operations: readonly Operation[]): Record<string, Parameter> {
  const shared = new Map<string, Parameter>();
  const uses = operations.flatMap(({ parameters: list = [] }) => list.map((value, index) => ({ list, index, value })));
  for (const equal of Map.groupBy(uses, ({ value }) => JSON.stringify(value)).values()) {
    if (equal.length === 1) continue;
    const parameter = equal[0]!.value as Parameter;
    let { name } = parameter;
    for (let count = 2; shared.has(name); count++) name = `${parameter.name}-${count}`;
    shared.set(name, parameter);
    for (const { list, index } of equal) list[index] = { $ref: `#/components/parameters/${name}` };
  }
  return objectOf(shared);
}
