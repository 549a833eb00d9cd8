/**
 * A move's state, stored at the target as the metadata of committed offsets. It needs no topic of its own, and the
 * target removes the notes of a topic together with the topic.
 */
import { ZERO_UUID, errorMessageOf } from "@vitrine/core";
import { type Cluster, type GroupOffset, nameOf, type Partition } from "./cluster.ts";

const GROUP_PREFIX = "vitrine-move-";
/** Each kind of note has its own group. */
const GROUP_SUFFIXES = { copy: "", groups: "-groups", settings: "-settings" } as const;

type NoteKind = keyof typeof GROUP_SUFFIXES;

export interface NoteSubject {
  readonly from: Partition;
  readonly to: Partition;
}

interface Note extends NoteSubject {
  readonly text: string;
  /** Shown as the group's position. */
  readonly offset: number;
}

export const isNotesGroup = (group: string) => group.startsWith(GROUP_PREFIX);

/** Version 0.1 noted the zero ID for topics of brokers before Kafka 2.8. */
export const isSameTopicId = (noted: string, topicId: string) => noted === topicId || noted === ZERO_UUID;

export class Notes {
  readonly #target: Cluster;
  readonly #sourceId: string;
  readonly #stored = new Map<NoteKind, ReadonlyMap<string, GroupOffset>>();
  #hasNotes = false;
  /** Why the target does not accept notes. */
  problem: string | null = null;

  private constructor(target: Cluster, sourceId: string) {
    this.#target = target;
    this.#sourceId = sourceId;
  }

  static async read(source: Cluster, target: Cluster): Promise<Notes> {
    const notes = new Notes(target, source.id);
    for (const kind of ["copy", "groups", "settings"] as const) {
      const rows = await target.offsets(notes.#group(kind));
      notes.#stored.set(kind, new Map(rows.map((row) => [nameOf(row), row])));
      notes.#hasNotes ||= rows.length > 0;
    }
    return notes;
  }

  /** The topics that earlier runs have copied from this source. */
  topics(): ReadonlySet<string> {
    return new Set([...this.#stored.get("copy")!.values()].map(({ topic }) => topic));
  }

  /** The note that an earlier run left about this partition of the target, and the ID of its source topic. */
  get(kind: NoteKind, to: Partition): { readonly sourceTopicId: string; readonly text: string } | null {
    const metadata = this.#stored.get(kind)!.get(nameOf(to))?.metadata ?? "";
    const [, sourceTopicId = "", topicId = "", text = ""] = /^([^ >]+)>([^ ]+) (.*)$/.exec(metadata) ?? [];
    return isSameTopicId(topicId, to.topicId) ? { sourceTopicId, text } : null;
  }

  /**
   * If the target rejects the very first note, the move continues without notes and later runs compare from the first
   * record. Once a note exists it must stay accurate, so a failure stops the move.
   */
  async write(kind: NoteKind, notes: readonly Note[]): Promise<void> {
    if (this.problem !== null || notes.length === 0) return;
    const rows = notes.map(({ from, to: { topic, topicId, partition }, text, offset }) => {
      return { topic, partition, offset, metadata: `${from.topicId}>${topicId} ${text}` };
    });
    try {
      await this.#target.commit(this.#group(kind), rows);
      this.#hasNotes = true;
    } catch (error) {
      if (this.#hasNotes || !this.#target.isReachable()) throw error;
      this.problem = errorMessageOf(error);
    }
  }

  #group(kind: NoteKind): string {
    return GROUP_PREFIX + this.#sourceId + GROUP_SUFFIXES[kind];
  }
}
