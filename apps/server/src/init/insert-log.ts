/** Records which INSERT statements have run (IN13). It is a topic, so backups and resets treat it like the data. */
import type { ReadReply } from "@vitrine/api";
import { type ClusterApi, topicPath } from "../api-client/cluster-api.ts";
import { retrying } from "./init-api.ts";
import { endOffsets } from "./seed-topic.ts";

const PATH = topicPath("_vitrine-init");

/** `unconfirmed`: the topic has grown since an interrupted row was sent, but another writer may be the cause. */
type Result = "done" | "failed" | "unconfirmed";

type Entry =
  | { readonly state: Result }
  /** `end` is the sum of the topic's end offsets before the row was sent. */
  | { readonly state: "sending"; readonly topic: string; readonly end: number };

export class InsertLog {
  readonly #api: ClusterApi;
  readonly #entries = new Map<string, Entry>();

  constructor(api: ClusterApi) {
    this.#api = api;
  }

  /** Also settles the row that a crash interrupted, before another row can advance its topic. */
  async load(): Promise<void> {
    const api = this.#api;
    const json = { partitions: 1, config: { "cleanup.policy": "compact" } };
    await retrying(async () => (await api.find(PATH)) ?? api.text("PUT", PATH, { json }));
    // Waits until a new leader shows all committed entries.
    await endOffsets(api, PATH);
    for (let page: ReadReply | undefined; page?.up_to_date !== true;) {
      const query = { limit: 1_000, ...(page === undefined ? { offset: "earliest" } : { cursor: page.next }) };
      page = await retrying<ReadReply>(() => api.json("GET", `${PATH}/records`, { query }));
      for (const { key, value } of page.records) this.#entries.set(key ?? "", (value ?? { state: "failed" }) as Entry);
    }
    for (const [key, entry] of this.#entries) {
      if (entry.state !== "sending") continue;
      const exists = (await retrying(() => api.find(topicPath(entry.topic)))) !== null;
      await this.finish(key, exists && (await this.#endOf(entry.topic)) > entry.end ? "unconfirmed" : "failed");
    }
  }

  stateOf(key: string): Entry["state"] | undefined {
    return this.#entries.get(key)?.state;
  }

  async begin(key: string, topic: string): Promise<void> {
    await this.#write(key, { state: "sending", topic, end: await this.#endOf(topic) });
  }

  finish(key: string, state: Result): Promise<void> {
    return this.#write(key, { state });
  }

  async #write(key: string, value: Entry): Promise<void> {
    await retrying(() => this.#api.text("POST", `${PATH}/records`, { json: { key, value } }));
    this.#entries.set(key, value);
  }

  async #endOf(topic: string): Promise<number> {
    return (await endOffsets(this.#api, topicPath(topic))).ends.reduce((sum, end) => sum + end, 0);
  }
}
