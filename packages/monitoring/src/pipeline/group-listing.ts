/** Lists the groups that belong to the pipeline: queues, and the workers and sinks of Kafka Connect. */
import { Admin, type ListedGroup } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";

/** The pause between two complete listings, per group. Up to FEW_GROUPS, there is none. */
const PAUSE_PER_GROUP_MS = 30;
const FEW_GROUPS = 100;

export class GroupListing {
  readonly #admin: Admin;
  #ofConnect: readonly ListedGroup[] = [];
  #completeDueMs = 0;

  constructor(engine: Engine) {
    this.#admin = new Admin(engine);
  }

  /** Brokers can filter for queues. Connect's groups take a complete listing, so they are current only on request. */
  async read({ needsConnect }: { readonly needsConnect: boolean }) {
    // Older versions of Apache Kafka have no type filter.
    const canFilter = this.#admin.engine.extensions.has("queues");
    const isComplete = needsConnect || !canFilter || performance.now() >= this.#completeDueMs;
    const { groups, unavailable } = await this.#admin.listGroups(isComplete ? [] : ["share"]);
    if (isComplete) {
      this.#ofConnect = groups.filter((group) => !isQueue(group) && isOfConnect(group));
      this.#completeDueMs = performance.now() + (groups.length - FEW_GROUPS) * PAUSE_PER_GROUP_MS;
    }
    return { groups: [...this.#ofConnect, ...groups.filter(isQueue)], unavailable };
  }
}

const isQueue = ({ type }: ListedGroup) => type === "share";
const isOfConnect = ({ group, protocolType }: ListedGroup) =>
  protocolType === "connect" || group === "vitrine-connect" || group.startsWith("connect-");
