import type { ReassignBody } from "@vitrine/api";
import { formatByteRate } from "../../format/numbers.ts";
import { parsePartitions } from "../../format/partition-numbers.ts";
import { parseSize } from "../../format/quantities.ts";
import { connectionOptions } from "../../rest/kafka-tools.ts";
import { oneOf, parseInteger, type Search } from "../../url/search.ts";

export const goals = ["spread", "empty", "replication", "move"] as const;
export type Goal = (typeof goals)[number];

/** The form state, which is stored in the URL. */
export interface GoalForm {
  readonly goal: Goal;
  /** Empty for all topics. */
  readonly topic: string;
  /** Such as `0, 2`; empty for all partitions of the topic. */
  readonly partitions: string;
  /** The broker to drain. */
  readonly broker: string;
  readonly factor: string;
  /** The brokers to move to, preferred leader first. */
  readonly replicas: readonly number[];
  /** Reduces the replication factor if too few brokers remain. */
  readonly fewer: boolean;
  /** Bytes per second, such as `10 MB`; empty for no limit. */
  readonly throttle: string;
}

export function goalOf(search: Search): GoalForm {
  return {
    goal: oneOf(search["goal"], goals),
    topic: search["topic"] ?? "",
    partitions: search["partitions"] ?? "",
    broker: search["broker"] ?? "",
    factor: search["factor"] ?? "3",
    replicas: [...new Set(search["replicas"]?.split(",").flatMap((id) => brokerOf(id) ?? []))],
    fewer: search["fewer"] === "1",
    throttle: search["throttle"] ?? "",
  };
}

export type GoalErrors = Partial<Record<"partitions" | "broker" | "factor" | "replicas" | "throttle", string>>;

/** Validation errors by field; empty if the form is valid. */
export function checkGoal(form: GoalForm): GoalErrors {
  const errors: GoalErrors = {};
  if (form.topic !== "" && form.partitions.trim() !== "" && parsePartitions(form.partitions) === null)
    errors.partitions = "Enter partition numbers separated by commas, such as 0, 2, 10-19.";
  if (form.goal === "move") {
    if (form.topic === "" || form.partitions.trim() === "")
      errors.partitions = "Enter the partitions to move, such as 0, 2.";
    if (form.replicas.length === 0) errors.replicas = "Select a broker.";
  }
  if (form.goal === "empty" && brokerOf(form.broker) === null) errors.broker = "Select a broker.";
  if (form.goal === "replication" && factorOf(form.factor) === null) errors.factor = "Enter an integer of at least 1.";
  if (form.throttle.trim() !== "" && throttleOf(form.throttle) === null)
    errors.throttle = "Enter bytes per second, such as 10 MB, or leave empty for no limit.";
  return errors;
}

/** The body of `POST /reassignments` without the throttle. The form must have passed `checkGoal`. */
export function goalBody(form: GoalForm): ReassignBody {
  return { ...scopeOf(form), ...targetOf(form), ...(form.fewer ? { fewer_replicas: true } : {}) };
}

function scopeOf({ topic, partitions }: GoalForm): ReassignBody {
  if (topic === "") return {};
  const numbers = partitions.trim() === "" ? null : parsePartitions(partitions);
  return numbers === null ? { topics: [topic] } : { partitions: numbers.map((partition) => ({ topic, partition })) };
}

function targetOf(form: GoalForm): ReassignBody {
  const { goal, broker, factor, replicas } = form;
  switch (goal) {
    case "spread":
      return { spread: true };
    case "empty":
      return { empty: [brokerOf(broker) ?? 0] };
    case "move":
      return { partitions: (scopeOf(form).partitions ?? []).map((one) => ({ ...one, replicas: [...replicas] })) };
    case "replication":
      return { replication: factorOf(factor) ?? 1 };
  }
}

/** Replaces, adds or, with null, removes a replica. A broker that already has one swaps positions with it. */
export function withReplica(replicas: readonly number[], index: number, broker: number | null): number[] {
  const next = replicas.map((id) => (id === broker ? replicas[index] : id));
  next[index] = broker ?? undefined;
  return next.filter((id) => id !== undefined);
}

/** Bytes per second; null if the text is empty or invalid. */
export function throttleOf(text: string): number | null {
  const bytes = parseSize(text.replace(/\s*(?:\/\s*s|per second)$/i, ""));
  return bytes === null || bytes < 1 ? null : bytes;
}

/** Help text that shows the parsed throttle. */
export function describeThrottle(text: string): string {
  const bytes = throttleOf(text);
  return bytes === null ? "Leave empty for no limit" : `At most ${formatByteRate(bytes)} in and out per broker`;
}

function brokerOf(text: string): number | null {
  return parseInteger(text, { min: 0, max: 2_147_483_647 });
}

function factorOf(text: string): number | null {
  return parseInteger(text.trim(), { min: 1, max: 32_767 });
}

/** Commands that save the plan to a file and execute it with the Kafka CLI. */
export function reassignCommand(planLine: string, { servers, throttle }: { servers: string; throttle: number | null }) {
  const options = [
    connectionOptions(servers),
    "--reassignment-json-file plan.json",
    ...(throttle === null ? [] : [`--throttle ${throttle}`]),
    "--execute",
  ];
  return `${planLine} > plan.json\nkafka-reassign-partitions.sh ${options.join(" ")}`;
}

/** The Kafka CLI command that elects preferred leaders, for all topics or for these partitions of one topic. */
export function electionCommand(
  servers: string,
  topic: string | undefined,
  elected: readonly { readonly partition: number }[],
): string {
  const tool = `kafka-leader-election.sh ${connectionOptions(servers)} --election-type preferred`;
  if (topic === undefined) return `${tool} --all-topic-partitions`;
  const partitions = elected.map(({ partition }) => partition);
  if (partitions.length <= 1) return `${tool} --topic ${topic} --partition ${partitions[0] ?? 0}`;
  return `for p in ${partitions.join(" ")}; do ${tool} --topic ${topic} --partition $p; done`;
}
