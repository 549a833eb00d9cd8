/**
 * FindCoordinator, versions 0 to 6: finds the coordinator of a group (key type 0) or a transactional id (key type 1).
 * In v6+, a share partition (key type 2) has the coordinator of its group. Other key types get
 * INVALID_REQUEST.
 *
 * - The coordinator is the leader of the key's partition of `__consumer_offsets` or `__transaction_state`. The first
 *   request creates that topic. The response waits briefly for the topic and a leader; otherwise it returns
 *   COORDINATOR_NOT_AVAILABLE and the client retries.
 * - v4+: several keys per request.
 */
import { errorCode, errorInfo, type ErrorName } from "@vitrine/core";
import { clientEndpointOf } from "@vitrine/metadata";
import {
  newFindCoordinatorResponse,
  newFindCoordinatorResponseCoordinator as newCoordinator,
  type FindCoordinatorRequest,
  type FindCoordinatorResponseCoordinator as Coordinator,
} from "@vitrine/protocol/types";
import type { Groups } from "../groups/groups.ts";
import type { BrokerParts, Handler } from "../requests/request.ts";
import type { Transactions } from "../transactions/transactions.ts";
import { TOPICS_KEY } from "./03-metadata.ts";
import { lookerOf } from "./group-evidence.ts";

/** How long a request waits for the coordinator's topic to be created. */
const CREATION_WAIT_MS = 1_000;

const GROUP = 0;
const TRANSACTION = 1;
const SHARE_PARTITION = 2;

/** `GROUP:TOPIC_ID:PARTITION`. The group id may contain colons (KAFKA-20183). */
const SHARE_KEY = /^(.+):[\w-]{22}:\d{1,10}$/s;

export const findCoordinator: Handler = (parts, request, from, reply) => {
  const body = request.body as FindCoordinatorRequest;
  const isSingle = request.apiVersion >= 0 && request.apiVersion < 4;
  const keys = isSingle ? [body.key] : body.coordinatorKeys;
  const { runtime, purgatory } = parts;
  const isShare = body.keyType === SHARE_PARTITION && (request.apiVersion < 0 || request.apiVersion >= 6);
  const kind = kindOf(parts, isShare ? GROUP : body.keyType);
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    const coordinators = keys.map((key) => {
      const id = isShare ? SHARE_KEY.exec(key)?.[1] : key;
      return id === undefined ? missing(key, "INVALID_REQUEST") : { ...find(parts, kind, id, from.listenerName), key };
    });
    const isKnown = coordinators.every(({ errorCode: code }) => code !== errorCode("COORDINATOR_NOT_AVAILABLE"));
    if (!isKnown && !expired) return false;
    reply(isSingle ? single(coordinators[0]!) : newFindCoordinatorResponse({ coordinators }));
    return true;
  };
  const looker = body.keyType === GROUP && keys.length === 1 ? lookerOf(request, from) : null;
  if (looker) parts.traffic.lookups.addGroupLookup(looker, keys[0]!);
  kind?.topic.createIfMissing();
  if (tryComplete(runtime.nowMs, false)) return;
  purgatory.park({ deadlineMs: runtime.nowMs + CREATION_WAIT_MS, keys: [TOPICS_KEY], tryComplete }, runtime.nowMs);
};

/** Returns null for an unsupported key type. */
function kindOf({ groups, transactions }: BrokerParts, keyType: number): Groups | Transactions | null {
  if (keyType === GROUP) return groups;
  return keyType === TRANSACTION ? transactions : null;
}

function find(parts: BrokerParts, kind: Groups | Transactions | null, key: string, listenerName?: string): Coordinator {
  if (!kind) return missing(key, "INVALID_REQUEST");
  const image = parts.image();
  const index = kind.partitionOf(key);
  const partition = index === null ? undefined : image.topicsByName.get(kind.topic.name)?.partitions.get(index);
  const broker = partition && image.brokers.get(partition.leader);
  const at = broker && !broker.fenced ? clientEndpointOf(broker, listenerName) : undefined;
  if (!broker || !at) return missing(key, "COORDINATOR_NOT_AVAILABLE");
  return newCoordinator({ key, nodeId: broker.id, host: at.host, port: at.port });
}

function missing(key: string, error: ErrorName): Coordinator {
  const { message: errorMessage } = errorInfo(error);
  return newCoordinator({ key, nodeId: -1, host: "", port: -1, errorCode: errorCode(error), errorMessage });
}

/** The response format before version 4. */
function single({ nodeId, host, port, errorCode: code, errorMessage: message }: Coordinator): object {
  return newFindCoordinatorResponse({ nodeId, host, port, errorCode: code, errorMessage: message || null });
}
