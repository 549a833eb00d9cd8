/** Finds the error codes in a response of any API, at any depth, and the resource that each is about. */
import { errorFromCode, type ErrorName, type ErrorResource, NO_RESOURCE, ownValue, type Uuid } from "@vitrine/core";
import { ApiKey, type FetchResponse, type ProduceResponse } from "@vitrine/protocol/types";

export interface ResponseError extends ErrorResource {
  readonly error: ErrorName;
  readonly message: string | undefined;
}

type Struct = Readonly<Record<string, unknown>>;
/** The resources that a struct or its ancestors name. */
type Scope = Readonly<Partial<Record<"topic" | "group" | "transaction", string | undefined>>>;

const CODE_FIELDS = ["errorCode", "partitionErrorCode", "acknowledgeErrorCode"];
/** These are reported for each partition, although they are about the group or the transactional id. */
const GROUP_ERROR = /GROUP|MEMBER|GENERATION|INSTANCE|REBALANCE|COORDINATOR/;
const TRANSACTION_ERROR = /PRODUCER|TXN|TRANSACTION|COORDINATOR/;
const CONFIG_RESOURCE = { topic: 2, group: 32 };
const COORDINATOR_KEY = { group: 0, transaction: 1 };

const unsentResponses = new WeakMap<object, object>();

/** With acks=0 a failure only closes the connection. This retains the response that the client would have received. */
export function noteUnsentResponse(requestBody: object, response: object): void {
  unsentResponses.set(requestBody, response);
}

export function unsentResponseTo(requestBody: object): object | undefined {
  return unsentResponses.get(requestBody);
}

/** Spares successful writes and reads the generic search. */
export function isPlainSuccess(apiKey: number, response: object): boolean {
  if (apiKey === ApiKey.Produce)
    return (response as ProduceResponse).responses.every((topic) => topic.partitionResponses.every(isOk));
  if (apiKey !== ApiKey.Fetch) return false;
  const fetched = response as FetchResponse;
  return isOk(fetched) && fetched.responses.every((topic) => topic.partitions.every(isOk));
}

const isOk = ({ errorCode }: { readonly errorCode: number }) => errorCode === 0;
const text = (value: unknown) => (typeof value === "string" && value !== "" ? value : undefined);

/** An error that several partitions of a topic share is returned once. */
export function responseErrors(
  request: object,
  response: object,
  topicName: (id: Uuid) => string | undefined,
): ResponseError[] {
  const found = new Map<string, ResponseError>();
  const path = [request as Struct];
  const { keyType } = request as Struct;
  const narrow = (outer: Scope, { resourceType, resourceName, key, ...at }: Struct): Scope => ({
    topic:
      text(resourceType === CONFIG_RESOURCE.topic ? resourceName : (at["topic"] ?? at["topicName"] ?? at["name"])) ??
      topicName(at["topicId"] as Uuid) ??
      outer.topic,
    group:
      text(resourceType === CONFIG_RESOURCE.group ? resourceName : at["groupId"]) ??
      text(keyType === COORDINATOR_KEY.group && key) ??
      outer.group,
    transaction:
      text(
        keyType === COORDINATOR_KEY.transaction ? key : (at["transactionalId"] ?? at["v3AndBelowTransactionalId"]),
      ) ?? outer.transaction,
  });
  const visit = (struct: Struct) => {
    path.push(struct);
    for (const field in struct) {
      const value = ownValue(struct, field);
      if (Array.isArray(value)) {
        if (typeof value[0] === "object" && !ArrayBuffer.isView(value[0])) for (const item of value) visit(item);
      } else if (typeof value === "number" && value !== 0 && CODE_FIELDS.includes(field)) {
        const { name: error } = errorFromCode(value);
        const about = resourceOf(error, path.reduce(narrow, {}));
        found.set(`${error}/${about.resource}`, { ...about, error, message: text(struct["errorMessage"]) });
      }
    }
    path.pop();
  };
  visit(response as Struct);
  return [...found.values()];
}

function resourceOf(error: ErrorName, { topic, group, transaction }: Scope): ErrorResource {
  if (group && (GROUP_ERROR.test(error) || !(topic ?? transaction))) return { resource_type: "group", resource: group };
  if (transaction && (TRANSACTION_ERROR.test(error) || !topic))
    return { resource_type: "transaction", resource: transaction };
  return topic ? { resource_type: "topic", resource: topic } : NO_RESOURCE;
}
