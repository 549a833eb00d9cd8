/** Authorizes one request of Alice's, with a given response in place of the handler's. */
import { errorCode, type Principal, uuidFromBytes } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import { encodeResponse } from "@vitrine/protocol";
import { type ApiName, CLIENT_ADVERTISED } from "@vitrine/protocol/types";
import { expect } from "vitest";
import { structOf } from "../../../protocol/generate/shape.ts";
import { APIS } from "../../../protocol/messages/index.ts";
import { isPrimitive, type MessageTable } from "../../../protocol/messages/notation.ts";
import { defaultValue } from "../../../protocol/test/sample.ts";
import { AccessControl } from "../../src/authorization/access-control.ts";
import { serveAuthorized } from "../../src/authorization/authorize.ts";
import type { Request, Response, RuleContext } from "../../src/authorization/rule.ts";
import type { Runtime } from "../../src/runtime/runtime.ts";
import { acl, ALICE } from "../secured-cluster.ts";

export const OK = { errorCode: 0 };
export const NOT_COORDINATOR = { errorCode: errorCode("NOT_COORDINATOR") };
export const TOPIC_DENIED = { errorCode: errorCode("TOPIC_AUTHORIZATION_FAILED") };
export const GROUP_DENIED = { errorCode: errorCode("GROUP_AUTHORIZATION_FAILED") };
export const CLUSTER_DENIED = { errorCode: errorCode("CLUSTER_AUTHORIZATION_FAILED") };
export const TRANSACTION_DENIED = { errorCode: errorCode("TRANSACTIONAL_ID_AUTHORIZATION_FAILED") };
/** The value of an authorized-operations field that was not requested. */
export const OMITTED = -(2 ** 31);
/** Kafka's operation codes, as bits of such a field. */
export const BIT = { READ: 1 << 3, CREATE: 1 << 5, DESCRIBE: 1 << 8 };

const idOf = (byte: number) => uuidFromBytes(new Uint8Array(16).fill(byte));
/** The topics `mine` and `other` exist, with one partition each. */
export const ID = { mine: idOf(1), other: idOf(2), unknown: idOf(3) };
const TOPICS = Object.entries(ID)
  .slice(0, 2)
  .map(([name, id]) => ({ name, id, partitions: new Map([[0, {}]]) }));

export function imageWith(acls: readonly string[], configs: Record<string, Record<string, string>> = {}) {
  return {
    acls: new Map(acls.map((text) => [text, acl(text)])),
    configs: new Map(Object.entries(configs).map(([key, values]) => [key, new Map(Object.entries(values))])),
    topicsByName: new Map(TOPICS.map((topic) => [topic.name, topic])),
    topicsById: new Map(TOPICS.map((topic) => [topic.id, topic])),
  } as unknown as MetadataImage;
}

export function nodeWith(image: MetadataImage, settings: Record<string, string> = {}, autoCreateTopics = true) {
  const state = { image, nowMs: 0, lines: [] as object[], errors: [] as unknown[] };
  const properties = { "authorizer.class.name": "set", "super.users": "User:admin;User:root", ...settings };
  const runtime = {
    config: { properties: new Map(Object.entries(properties)) },
    settings: { autoCreateTopics },
    clock: { nowMs: () => state.nowMs, wallMs: () => state.nowMs },
    logger: (level: string, _message: string, fields?: object) => state.lines.push({ level, ...fields }),
    errors: { take: (_kind: string, _where: string, error: unknown) => state.errors.push(error) },
  } as unknown as Runtime;
  const control = new AccessControl(runtime, () => state.image);
  const denials = () =>
    control.denials
      .list()
      .map((one) => `${one.operation} ${one.resourceType} ${one.resourceName}`.replace(" kafka-cluster", ""));
  return Object.assign(state, { runtime, control, denials });
}

/** A message without the fields that have their default value. */
type Sparse<Value> = Value extends string | Uint8Array
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly Sparse<Item>[]
    : { readonly [Key in keyof Value]?: Sparse<Value[Key]> };

function withDefaults(message: MessageTable, sparse: object, fields = message.fields): object {
  const given = new Map<string, object | null>(Object.entries(sparse));
  const entries = fields.map((field): [string, unknown] => {
    const value = given.get(field.name);
    if (value === undefined) return [field.name, defaultValue(message, field)];
    if (value === null || isPrimitive(field.type)) return [field.name, value];
    const fill = (item: object) => withDefaults(message, item, structOf(message, field.type).fields);
    return [field.name, Array.isArray(value) ? value.map(fill) : fill(value)];
  });
  return { ...sparse, ...Object.fromEntries(entries) };
}

interface Options<Name extends ApiName> extends Partial<Omit<RuleContext, "access" | "image">> {
  /** The handler's response. */
  readonly handled?: Sparse<Response<Name>>;
  readonly principal?: Principal;
  readonly configs?: Parameters<typeof imageWith>[1];
}

/** `served` is the request that the handler got, or null. `denials` are those in the log, written like `acls`. */
export function authorize<Name extends ApiName>(
  name: Name,
  request: NoInfer<Sparse<Request<Name>>>,
  acls: readonly string[],
  options: NoInfer<Options<Name>> = {},
) {
  const { key: apiKey, ...table } = APIS.find((api) => api.name === name)!;
  const { version = CLIENT_ADVERTISED.get(apiKey)?.max ?? 0, listener = "client", principal = ALICE } = options;
  const node = nodeWith(imageWith(acls, options.configs), {}, options.autoCreatesTopics);
  const body = withDefaults(table.request, request as object);
  const handled = withDefaults(table.response, (options.handled ?? {}) as object);
  const context = { access: node.control.of(principal, apiKey)!, image: node.image, version, listener };
  const result = { served: null as unknown, response: null as unknown };
  const respond = (response: unknown) => void (result.response = response);
  serveAuthorized(node.runtime, { apiKey, body }, context, respond, (served, reply) => {
    result.served = served;
    reply(handled);
  });
  expect(node.errors).toEqual([]);
  // Throws if the response lacks a field, or has one that this version cannot carry.
  if (result.response !== "close") encodeResponse(apiKey, version, 0, result.response);
  const isUnchanged = JSON.stringify([result.served, result.response]) === JSON.stringify([body, handled]);
  return { ...result, isUnchanged, denials: node.denials() };
}

export const ALLOWED = { isUnchanged: true, denials: [] };

/** The request passes with only the listed permissions. With all but one of them, it gets that one's response. */
export function expectNeeds<Name extends ApiName>(
  name: Name,
  request: NoInfer<Sparse<Request<Name>>>,
  needs: Readonly<Record<string, object>>,
  options: NoInfer<Options<Name>> = {},
): void {
  const acls = Object.keys(needs);
  expect(authorize(name, request, acls, options), name).toMatchObject(ALLOWED);
  for (const [needed, response] of Object.entries(needs)) {
    const others = acls.filter((one) => one !== needed);
    const result = authorize(name, request, others, options);
    expect(result, `${name} without ${needed}`).toMatchObject({ served: null, response, denials: [needed] });
  }
}

/** An error whose message names the missing permission. */
export function naming(error: { readonly errorCode: number }, operation: string, resource: string) {
  return { ...error, errorMessage: expect.stringMatching(`User:alice .* ${operation} .* ${resource}`) as string };
}
