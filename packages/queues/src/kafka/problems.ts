/** The problem documents that only an attached Apache Kafka cluster causes. */
import { httpProblem, type Problem } from "@vitrine/api";

export function unsupported(detail: string, hint: string): Problem {
  return httpProblem("attached", detail, { hint });
}

export function lockLost(cause: string, mayBeApplied = false): Problem {
  return httpProblem("lock-lost", `this receipt holds no lock: ${cause}`, {
    hint: "on Apache Kafka, a receipt is valid only during its lock, at the gateway and for the login that received it",
    sideEffects: mayBeApplied ? "possible" : "none",
  });
}

export function noStateTopic(queue: string, cause: string): Problem {
  return httpProblem(
    "share-state-unavailable",
    `Kafka cannot store the state of queue ${queue} in __share_group_state: ${cause}`,
    {
      hint:
        "start the missing brokers, or lower the broker settings share.coordinator.state.topic.replication.factor " +
        "(default 3) and share.coordinator.state.topic.min.isr (default 2)",
    },
  );
}

export function tooManyQueues(max: number): Problem {
  return httpProblem(
    "too-many-queues",
    `this gateway already has jobs in flight or waiting receives for ${max} pairs of queue and caller`,
    { hint: "spread the queues over several gateways" },
  );
}
