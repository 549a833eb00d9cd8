/** Finds what would make a start orphan, misread or double state (SY2 to SY4, SY6). */
import type { Committed } from "@vitrine/kafka-client";
import type { TopologyPlan } from "../core/plan.ts";
import { internalNameOf } from "../reset/topic-ownership.ts";
import { identityTopicOf, type StoreIdentity, type TopologyIdentity } from "./identity.ts";

const GENERATED_NAME = /-\d{10}(?:-|$)/;

export interface Start {
  readonly plan: TopologyPlan;
  readonly next: TopologyIdentity;
  /** Without the entries of deleted topics; null if no identity is stored. */
  readonly previous: TopologyIdentity | null;
  readonly committed: readonly Committed[];
  /** Empty if the topic does not exist. */
  readonly partitionsOf: (topic: string) => readonly number[];
}

/** It rejects the start if each of `evidence` has a record that the group has not consumed. */
export interface Hazard {
  readonly evidence: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
  readonly problem: string;
  readonly fix: string;
}

const whole = ({ partitionsOf }: Start, topic: string) => ({ topic, partitions: partitionsOf(topic) });

export function internalTopicsOf({ stores, sources }: TopologyIdentity): string[] {
  return [...stores, ...sources.filter(({ isRepartition }) => isRepartition)].map(({ topic }) => topic);
}

/** SY2. `earlier` has the internal topics of the previous topology. */
export function orphanedTopics(start: Start, earlier: readonly string[]): Hazard[] {
  const used = new Set([...start.next.stores, ...start.next.sources].map(({ topic }) => topic));
  const added = start.next.stores.filter(({ topic }) => !earlier.includes(topic)).map(({ name }) => name);
  return Array.from(new Set(earlier).difference(used), (topic) => {
    const name = internalNameOf(topic, start.plan.applicationId);
    const evidence = [whole(start, topic)];
    if (!topic.endsWith("-changelog")) {
      const problem = `the topology no longer reads topic ${topic}, which has unprocessed records`;
      const fix = "run the previous version until it has no lag, or delete that topic to discard them";
      return { evidence, problem, fix };
    }
    const instead = added.length === 0 ? "" : `, and ${added.join(", ")} would start empty`;
    return {
      evidence,
      problem: `the topology no longer has store ${name}, which holds state${instead}`,
      fix:
        `give the store its previous name (for a table, with the option store: "${name}"), ` +
        `or delete topic ${topic} to discard its state`,
    };
  });
}

/** The stores whose records would be misread, because their layout, operator or inputs have changed (SY3). */
export function changedStores(start: Start): Hazard[] {
  const layoutOf = ({ kind, windowSizeMs }: StoreIdentity) =>
    `a ${kind} store${windowSizeMs === null ? "" : ` with windows of ${windowSizeMs} ms`}`;
  const roleOf = ({ operator, inputs }: StoreIdentity) => `the ${operator} of ${inputs.join(", ")}`;
  const keep = `; if the state is still valid, delete topic ${identityTopicOf(start.plan.applicationId)} to keep it`;
  return start.next.stores.flatMap((store) => {
    const { name, topic, operator, inputs } = store;
    const old = start.previous?.stores.find((other) => other.topic === topic);
    if (old === undefined) return [];
    const isShared = (input: string) => old.inputs.includes(input) && !start.plan.repartitionTopics.has(input);
    const isReused = GENERATED_NAME.test(name) && (old.operator !== operator || !inputs.some(isShared));
    const describe = isReused ? roleOf : layoutOf;
    if (describe(old) === describe(store)) return [];
    return {
      evidence: [whole(start, topic)],
      problem: `store ${name} holds the state of ${describe(old)}, but would become ${describe(store)}`,
      fix: `undo that change of the topology, or delete topic ${topic} to discard its state${isReused ? keep : ""}`,
    };
  });
}

/** SY4. `replayed` has the source topics whose reset policy is "earliest". */
export function lostOffsets(start: Start, replayed: ReadonlySet<string>): Hazard[] {
  const { plan, previous, next, partitionsOf } = start;
  const committed = Map.groupBy(start.committed, ({ topic }) => topic);
  return next.stores.flatMap(({ name, topic: changelog, operator, inputs }) => {
    if (operator === "table" || partitionsOf(changelog).length === 0) return [];
    const { sourceTopics } = plan.subtopologies.find(({ stores }) =>
      stores.some(({ changelogTopic }) => changelogTopic === changelog),
    )!;
    const wasRead = (input: string) =>
      previous?.sources.some(({ topic, hadOffsets }) => topic === input && (hadOffsets || committed.size === 0)) ??
      !inputs.some((topic) => committed.has(topic));
    return inputs.flatMap((topic) => {
      // Before a repartition topic, a single partition without an offset may just be new.
      const isDirect = sourceTopics.includes(topic);
      if (!replayed.has(topic) || !wasRead(topic) || (!isDirect && committed.has(topic))) return [];
      const known = new Set(committed.get(topic)?.map(({ partition }) => partition));
      const partitions = partitionsOf(topic).filter((partition) => !known.has(partition));
      if (partitions.length === 0) return [];
      const stored = partitionsOf(changelog).filter((partition) => !isDirect || partitions.includes(partition));
      return {
        evidence: [
          { topic: changelog, partitions: stored },
          { topic, partitions },
        ],
        problem:
          `the committed offsets of topic ${topic} have expired or were deleted, ` +
          `so its records would be added to store ${name} a second time`,
        fix: `set the offsets of group ${plan.applicationId} to where it stopped`,
      };
    });
  });
}

/** Warns of new stores whose input was already consumed, because they will lack those records (SY6). */
export function incompleteStores({ next, committed, partitionsOf }: Start): string[] {
  return next.stores.flatMap(({ name, topic, inputs }) => {
    const input = committed.find((row) => row.metadata !== "" && row.offset > 0 && inputs.includes(row.topic));
    if (input === undefined || partitionsOf(topic).length > 0) return [];
    return `store ${name} starts empty, without the records of topic ${input.topic} that were already processed`;
  });
}
