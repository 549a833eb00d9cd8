/** The replication factors that a plan asks the controller to remember or to forget (M172). */
import type { ReassignBody, ReassignmentPlan } from "@vitrine/api";
import { countedWithInternal, isHiddenIn, partitionKey } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { ReadGoal } from "./read-goal.ts";

const keyOf = (one: { topic: string; partition: number }) => partitionKey(one.topic, one.partition);

export function withIntendedReplication(plan: ReassignmentPlan, body: ReassignBody, goal: ReadGoal, engine: Engine) {
  const given = new Map(body.partitions?.map((one) => [keyOf(one), one]));
  const lowered = goal.partitions.filter((one) => one.intendedReplication !== undefined);
  const remembered = new Map(lowered.map((one) => [keyOf(one), one.intendedReplication]));
  const isDeliberate = body.replication !== undefined || body.accept_replication === true;
  const partitions = plan.partitions.map((one) => {
    const [entry, count] = [given.get(keyOf(one)), one.replicas.length];
    const earlier = remembered.get(keyOf(one)) ?? (isDeliberate ? 0 : one.before.length);
    const planned = earlier <= count ? undefined : isDeliberate ? count : earlier;
    const intended = entry?.replicas ? entry.intended_replication : planned;
    return intended === undefined ? one : { ...one, intended_replication: intended };
  });
  let { text } = plan.effect;
  const note = (found: readonly { topic: string }[], outcome: string) => {
    const internal = found.filter(({ topic }) => isHiddenIn(engine, topic)).length;
    const count = countedWithInternal(found.length, internal, "partition");
    if (found.length > 0) text += ` The earlier replication factor of ${count} ${outcome}.`;
  };
  const marked = partitions.filter((one) => one.intended_replication !== undefined);
  const short = lowered.filter((one) => (goal.after.get(keyOf(one)) ?? one.replicas).length < one.intendedReplication!);
  const isRemembered = engine.extensions.has("intended-replication");
  if (!isRemembered) note(marked, "is not remembered on an attached cluster; set it again afterwards");
  else if (isDeliberate) note(marked, "is forgotten");
  else if (body.spread) {
    note([...new Set(lowered).difference(new Set(short))], "is restored");
    if (!body.topics && !body.partitions) note(short, "cannot be restored until more brokers accept replicas");
  }
  return { ...plan, ...(isRemembered && { partitions }), effect: { ...plan.effect, text } };
}
