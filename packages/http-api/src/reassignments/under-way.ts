/** Lists the reassignments in progress from the controller (ListPartitionReassignments). */
import type { Engine } from "@vitrine/engine";
import { newListPartitionReassignmentsRequest } from "@vitrine/protocol/types";
import { ADMIN_MS, check, controllerCall, passing } from "@vitrine/kafka-client";

const LIST_PARTITION_REASSIGNMENTS = 46;

export interface Reassignment {
  readonly topic: string;
  readonly partition: number;
  /** Those it will have. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/** In the order of their names. */
export async function reassignmentsUnderWay(engine: Engine): Promise<readonly Reassignment[]> {
  const request = newListPartitionReassignmentsRequest({ topics: null, timeoutMs: ADMIN_MS });
  const answer = await controllerCall(engine, LIST_PARTITION_REASSIGNMENTS, request, (r) => passing(r.errorCode));
  check(answer.errorCode, answer.errorMessage, "reassignments cannot be listed");
  return answer.topics
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, replicas, addingReplicas, removingReplicas }) => ({
        topic: name,
        partition: partitionIndex,
        replicas: replicas.filter((id) => !removingReplicas.includes(id)),
        adding: addingReplicas,
        removing: removingReplicas,
      })),
    );
}
