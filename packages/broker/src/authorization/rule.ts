/** The form of an authorization rule, and what the rules share. */
import { type AclOperation, errorCode, type Uuid, ZERO_UUID } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import type { ApiKey, ApiName, ErrorFields, RequestOf, ResponseOf } from "@vitrine/protocol/types";
import type { RequestContext } from "../ports.ts";
import type { RequestAccess } from "./request-access.ts";

export type { ErrorFields };

export const TOPIC_DENIED = errorCode("TOPIC_AUTHORIZATION_FAILED");
export const GROUP_DENIED = errorCode("GROUP_AUTHORIZATION_FAILED");
export const CLUSTER_DENIED = errorCode("CLUSTER_AUTHORIZATION_FAILED");
export const TRANSACTION_DENIED = errorCode("TRANSACTIONAL_ID_AUTHORIZATION_FAILED");

export interface RuleContext {
  readonly access: RequestAccess;
  /** The image from which the request is then served, in the same turn. */
  readonly image: MetadataImage;
  /** The newest version for a request from this process. */
  readonly version: number;
  readonly listener: RequestContext["listener"];
  readonly autoCreatesTopics: boolean;
}

/** null: the request is served as it is. */
export type Ruling<Request, Response> =
  | null
  /** The handler does not run. "close": the response has no field for the error. */
  | { readonly rejection: Response | "close" }
  | {
      /** What the handler gets instead of the request, if some items are denied. */
      readonly permitted?: Request;
      /** Adds the errors of the denied items, and removes what the principal may not see. */
      readonly amend: (response: Response) => Response;
    };

export type Request<Name extends ApiName> = RequestOf<(typeof ApiKey)[Name]>;
export type Response<Name extends ApiName> = ResponseOf<(typeof ApiKey)[Name]>;

export type Rule<Name extends ApiName> = (
  request: Request<Name>,
  context: RuleContext,
) => Ruling<Request<Name>, Response<Name>>;

/** The rule of a request that needs one operation on the cluster. */
export function onCluster<Name extends ApiName>(
  operation: AclOperation,
  reject: (error: ErrorFields, request: Request<Name>, context: RuleContext) => Response<Name>,
): Rule<Name> {
  return (request, context) => {
    const { access } = context;
    if (access.check(operation, "CLUSTER")) return null;
    const error = { errorCode: CLUSTER_DENIED, errorMessage: access.message(operation, "CLUSTER") };
    return { rejection: reject(error, request, context) };
  };
}

export function split<Item>(items: readonly Item[], isAllowed: (item: Item) => boolean): [Item[], Item[]] {
  const allowed: Item[] = [];
  const denied: Item[] = [];
  for (const item of items) (isAllowed(item) ? allowed : denied).push(item);
  return [allowed, denied];
}

/** Checks a topic that is named by id or by name. An unknown id passes, because the handler rejects it (BA3). */
export function checkTopic(
  { access, image }: Pick<RuleContext, "access" | "image">,
  operation: AclOperation,
  { name, topicId }: { readonly name: string | null; readonly topicId: Uuid },
): boolean {
  const resolved = topicId === ZERO_UUID ? (name ?? "") : image.topicsById.get(topicId)?.name;
  return resolved === undefined || access.check(operation, "TOPIC", resolved);
}

/** Copies the topics of a request into a response, with the same error for every partition. */
export function withPartitionErrors<Topic extends { readonly partitions: readonly { partitionIndex: number }[] }>(
  topics: readonly Topic[],
  code: number,
) {
  return topics.map(({ partitions, ...topic }) => ({
    ...topic,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: code })),
  }));
}

/** An `amend` function that appends the errors of the denied items to one list of the response. */
export function appendTo<Body, Key extends keyof Body>(key: Key, errors: Body[Key] & readonly unknown[]) {
  return (response: Body): Body => ({ ...response, [key]: [...(response[key] as readonly unknown[]), ...errors] });
}
