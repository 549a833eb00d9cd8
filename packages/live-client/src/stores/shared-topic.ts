/** What the latest stores and hooks of one client have in common for a topic: their subscriptions and their writes. */
import type { RecordsClient } from "../browser-types.ts";
import { registryOf } from "./sharing.ts";
import { TopicWrites, type WritingStore } from "./topic-writes.ts";

interface Sharable extends WritingStore {
  /** Equal for selections that can stand in for each other. */
  readonly sharingKey: string | undefined;
}

/** It exists only while a store has listeners or a write is pending, so callers look it up for each use. */
export class SharedTopic<Selection extends Sharable> {
  readonly writes: TopicWrites;
  /** The selections that have listeners. */
  readonly active = new Set<Selection>();
  /** By sharing key: the active selection that another store joins. */
  readonly #joinable = new Map<string, Selection>();

  static find<Selection extends Sharable>(client: RecordsClient, topic: string): SharedTopic<Selection> | undefined {
    return registryOf<SharedTopic<Selection>>(client, "topics").get(topic);
  }

  /** Creates it if there is none. */
  static open<Selection extends Sharable>(client: RecordsClient, topic: string): SharedTopic<Selection> {
    return SharedTopic.find<Selection>(client, topic) ?? new SharedTopic(client, topic);
  }

  private constructor(client: RecordsClient, topic: string) {
    const topics = registryOf(client, "topics").set(topic, this);
    const onDone = () => {
      if (this.active.size === 0 && topics.get(topic) === this) topics.delete(topic);
    };
    this.writes = new TopicWrites({ client, topic, active: this.active, onDone });
  }

  /** The active selection that equals this one. After an error there is none, so that a new store tries again. */
  equalTo({ sharingKey }: Selection): Selection | undefined {
    const equal = sharingKey === undefined ? undefined : this.#joinable.get(sharingKey);
    return equal?.condition === "ended" ? undefined : equal;
  }

  activate(selection: Selection): void {
    this.active.add(selection);
    if (selection.sharingKey !== undefined && !this.equalTo(selection))
      this.#joinable.set(selection.sharingKey, selection);
  }

  deactivate(selection: Selection): void {
    const { sharingKey = "" } = selection;
    this.active.delete(selection);
    if (this.#joinable.get(sharingKey) === selection) this.#joinable.delete(sharingKey);
    this.writes.wake();
  }
}
