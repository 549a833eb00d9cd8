/** What the latest stores and hooks of one client have in common for a topic: their subscriptions and their writes. */
import type { RecordsClient } from "../browser-types.ts";
import type { LatestSelection } from "./latest-selection.ts";
import { sharedOf } from "./sharing.ts";
import { TopicWrites } from "./topic-writes.ts";

export class SharedTopic {
  readonly writes: TopicWrites;
  /** The selections that have listeners. */
  readonly active = new Set<LatestSelection>();
  /** By sharing key: the active selection that another store joins. */
  readonly #joinable = new Map<string, LatestSelection>();
  readonly #forget: () => void;

  /** It exists only while a store has listeners or a write is pending, so do not keep the result. */
  static find(client: RecordsClient, topic: string): SharedTopic | undefined {
    return sharedOf(client).topics.get(topic);
  }

  static open(client: RecordsClient, topic: string): SharedTopic {
    const { topics } = sharedOf(client);
    if (!topics.has(topic)) topics.set(topic, new SharedTopic(client, topic));
    return topics.get(topic)!;
  }

  private constructor(client: RecordsClient, topic: string) {
    this.writes = new TopicWrites({ client, topic, active: this.active, onDone: () => this.#forgetIfUnused() });
    this.#forget = () => SharedTopic.find(client, topic) === this && sharedOf(client).topics.delete(topic);
  }

  /** The active selection that equals this one. After an error there is none, so that a new store tries again. */
  equalTo({ sharingKey }: LatestSelection): LatestSelection | undefined {
    const equal = sharingKey === undefined ? undefined : this.#joinable.get(sharingKey);
    return equal?.condition === "ended" ? undefined : equal;
  }

  activate(selection: LatestSelection): void {
    this.active.add(selection);
    if (selection.sharingKey !== undefined && !this.equalTo(selection))
      this.#joinable.set(selection.sharingKey, selection);
  }

  deactivate(selection: LatestSelection): void {
    const { sharingKey = "" } = selection;
    this.active.delete(selection);
    if (this.#joinable.get(sharingKey) === selection) this.#joinable.delete(sharingKey);
    this.writes.wake();
  }

  #forgetIfUnused(): void {
    if (this.active.size === 0) this.#forget();
  }
}
