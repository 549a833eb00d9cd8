/** Matches each damaged range with the replicas in other log directories that can read it. */
import { type OffsetSpan, offsetSpanOf } from "@vitrine/api";
import { type OffsetRange, rangesWithin, withoutRange } from "@vitrine/storage/log";
import type { VerifiedLog } from "@vitrine/storage/sqlite/verify";

export interface DamageReport extends OffsetSpan {
  readonly file: string;
  readonly topic: string;
  readonly partition: number;
  readonly cause: string;
  /** The nodes that can read at least a part of the range. */
  readonly copies: readonly string[];
  readonly without_copy: readonly OffsetSpan[];
}

type Replica = VerifiedLog & { readonly node: string };

export function reportDamage(replicas: readonly Replica[]): DamageReport[] {
  const byKey = Map.groupBy(replicas, ({ descriptor }) => descriptor.key);
  return replicas.flatMap(({ descriptor: { key, topicName: topic, partition }, damage }) =>
    damage.map(({ path: file, range, cause }) => {
      const sources = byKey.get(key)!.filter((replica) => readableWithin(replica, range).length > 0);
      const lost = sources.flatMap((replica) => readableWithin(replica, range)).reduce(withoutRange, [range]);
      const copies = sources.map(({ node }) => node);
      return { file, topic, partition, ...offsetSpanOf(range), cause, copies, without_copy: lost.map(offsetSpanOf) };
    }),
  );
}

function readableWithin(replica: Replica, { from, upTo }: OffsetRange): readonly OffsetRange[] {
  return replica.damage.map(({ range }) => range).reduce(withoutRange, rangesWithin([replica.range], from, upTo));
}
