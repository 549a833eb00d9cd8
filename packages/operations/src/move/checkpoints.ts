/**
 * A move's state, stored at the target as the metadata of committed offsets. It needs no topic of its own, and the
 * target removes the checkpoints of a topic together with the topic.
 */
import { ZERO_UUID, errorMessageOf } from "@vitrine/core";
import { type Cluster, type GroupOffset, nameOf, type Partition } from "./cluster.ts";

const GROUP_PREFIX = "vitrine-move-";
/** Each kind of checkpoint has its own group. */
const GROUP_SUFFIXES = { copy: "", groups: "-groups", settings: "-settings" } as const;

type CheckpointKind = keyof typeof GROUP_SUFFIXES;

export interface CheckpointSubject {
  readonly from: Partition;
  readonly to: Partition;
}

interface Checkpoint extends CheckpointSubject {
  readonly text: string;
  /** Shown as the group's position. */
  readonly offset: number;
}

export const isCheckpointsGroup = (group: string) => group.startsWith(GROUP_PREFIX);

/** Version 0.1 stored the zero ID for topics on brokers before Kafka 2.8. */
export const isSameTopicId = (stored: string, topicId: string) => stored === topicId || stored === ZERO_UUID;

export class Checkpoints {
  readonly #target: Cluster;
  readonly #sourceId: string;
  readonly #stored = new Map<CheckpointKind, ReadonlyMap<string, GroupOffset>>();
  #hasCheckpoints = false;
  /** Why the target does not accept checkpoints. */
  problem: string | null = null;

  private constructor(target: Cluster, sourceId: string) {
    this.#target = target;
    this.#sourceId = sourceId;
  }

  static async read(source: Cluster, target: Cluster): Promise<Checkpoints> {
    const checkpoints = new Checkpoints(target, source.id);
    for (const kind of ["copy", "groups", "settings"] as const) {
      const rows = await target.offsets(checkpoints.#group(kind));
      checkpoints.#stored.set(kind, new Map(rows.map((row) => [nameOf(row), row])));
      checkpoints.#hasCheckpoints ||= rows.length > 0;
    }
    return checkpoints;
  }

  /** The topics that earlier runs have copied from this source. */
  topics(): ReadonlySet<string> {
    return new Set([...this.#stored.get("copy")!.values()].map(({ topic }) => topic));
  }

  /** The checkpoint that an earlier run left about this partition of the target, and the ID of its source topic. */
  get(kind: CheckpointKind, to: Partition): { readonly sourceTopicId: string; readonly text: string } | null {
    const metadata = this.#stored.get(kind)!.get(nameOf(to))?.metadata ?? "";
    const [, sourceTopicId = "", topicId = "", text = ""] = /^([^ >]+)>([^ ]+) (.*)$/.exec(metadata) ?? [];
    return isSameTopicId(topicId, to.topicId) ? { sourceTopicId, text } : null;
  }

  /**
   * If the target rejects the very first checkpoint, the move continues without checkpoints and later runs compare from
   * the first record. Once a checkpoint exists it must stay accurate, so a failure stops the move.
   */
  async write(kind: CheckpointKind, checkpoints: readonly Checkpoint[]): Promise<void> {
    if (this.problem !== null || checkpoints.length === 0) return;
    const rows = checkpoints.map(({ from, to: { topic, topicId, partition }, text, offset }) => {
      return { topic, partition, offset, metadata: `${from.topicId}>${topicId} ${text}` };
    });
    try {
      await this.#target.commit(this.#group(kind), rows);
      this.#hasCheckpoints = true;
    } catch (error) {
      if (this.#hasCheckpoints || !this.#target.isReachable()) throw error;
      this.problem = errorMessageOf(error);
    }
  }

  /** The groups that hold the checkpoints. */
  groups(): string[] {
    return Array.from(this.#stored.keys(), (kind) => this.#group(kind));
  }

  #group(kind: CheckpointKind): string {
    return GROUP_PREFIX + this.#sourceId + GROUP_SUFFIXES[kind];
  }
}
