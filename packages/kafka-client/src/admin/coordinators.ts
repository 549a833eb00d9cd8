/** Requests that go to all coordinators: each broker lists and describes only what it coordinates. */
import type { NodeId } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";

export const LIST_MS = 3_000;
/** Ids per describe request. */
const DESCRIBED_MAX = 200;

/**
 * Calls `list` for every unfenced broker; it returns null if the broker did not respond. `unavailable` has the brokers
 * whose entries are missing. `topic` stores the coordinators' state.
 */
export async function listAtCoordinators<Entry>(
  engine: Engine,
  topic: string,
  list: (node: NodeId) => Promise<readonly Entry[] | null>,
): Promise<{ readonly entries: Entry[]; readonly unavailable: readonly NodeId[] }> {
  if (!(await engine.loadTopics([topic]))) return { entries: [], unavailable: engine.brokers().map(({ id }) => id) };
  const nodes = engine.brokers().flatMap(({ id, fenced }) => (fenced ? [] : [id]));
  const lists = await Promise.all(nodes.map(list));
  const failed = nodes.filter((_, index) => lists[index] === null);
  return { entries: lists.flatMap((part) => part ?? []), unavailable: unavailableCoordinators(engine, topic, failed) };
}

/**
 * Adds the brokers that are down and have no successor as coordinator: not yet, or because there is no other replica.
 */
export function unavailableCoordinators(
  engine: Pick<Engine, "topic" | "broker">,
  topic: string,
  failed: readonly NodeId[],
): readonly NodeId[] {
  const isDown = (id: NodeId) => engine.broker(id)?.fenced !== false;
  const down = (engine.topic(topic)?.partitions ?? []).flatMap(({ leader, replicas }) =>
    (leader === -1 ? replicas : [leader]).filter(isDown),
  );
  return [...new Set([...failed, ...down])].toSorted((a, b) => a - b);
}

/** Calls `describe` in parallel for batches of entries that have the same coordinator, and joins the results. */
export async function describeAtCoordinators<Entry extends { readonly coordinator: NodeId }, Description>(
  entries: readonly Entry[],
  describe: (node: NodeId, batch: readonly Entry[]) => Promise<readonly Description[]>,
): Promise<Description[]> {
  const calls: Promise<readonly Description[]>[] = [];
  for (const [node, own] of Map.groupBy(entries, ({ coordinator }) => coordinator))
    for (let at = 0; at < own.length; at += DESCRIBED_MAX)
      calls.push(describe(node, own.slice(at, at + DESCRIBED_MAX)));
  return (await Promise.all(calls)).flat();
}
