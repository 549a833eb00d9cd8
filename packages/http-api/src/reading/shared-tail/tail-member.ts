/** One reader's access to a shared tail: the checks that a broker would make on its fetches, and its cursor. */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import type { Identity, RecordLimit } from "@vitrine/http-server";
import { earlierPositions, startPositions, type TailEvent } from "@vitrine/kafka-client";
import type { TailOptions, TailStart } from "@vitrine/kafka-client";
import { keyLimitOf } from "../../access/key-limit.ts";
import { cursorAt, type Positions, type Source } from "../reader/reader-state.ts";
import type { LogBounds, SharedTail } from "./shared-tail.ts";
import type { SharedTails } from "./shared-tails.ts";
import { type KeyFilter, type KeySet, selectKeys } from "./state/key-index.ts";
import type { LogOffsets } from "./state/partition-buffer.ts";
import type { SharedCursor } from "./state/tail-state.ts";

export interface CallerTails {
  readonly all: SharedTails;
  readonly identity: Pick<Identity, "principal" | "permissions">;
  /** Callers with the same scope share a feed, which fetches with the engine of one of them (TL12). */
  readonly scope: string;
  readonly engine: Engine;
  /** What the snapshot of a partition calls this caller's readers. */
  readonly name?: string;
  /** Only for the console, whose reads are not consumption unless they use these handles of a group member. */
  readonly asGroupMember?: ((group: string) => Pick<TailContext, "engine" | "tails">) | undefined;
}

export interface TailContext {
  readonly engine: Engine;
  readonly closing: AbortSignal;
  readonly tails: CallerTails;
  readonly recordLimit?: RecordLimit | undefined;
}

export interface MemberOptions extends Pick<TailOptions, "topic" | "partitions" | "isolation"> {
  /** Matches stored keys. A token's key limit applies as well. */
  readonly filter?: KeyFilter | undefined;
}

interface MemberOwner {
  /** `poll` may have something new. It must not call the member synchronously. */
  readonly notify: () => void;
  /** Called when the server closes. */
  close(): void;
}

const START_TIMEOUT_MS = 10_000;

export class TailMember implements Source {
  readonly keys: KeySet | null;
  readonly #context: TailContext;
  readonly #options: MemberOptions;
  readonly #owner: MemberOwner;
  readonly #tail: SharedTail;
  #cursor: SharedCursor | null = null;
  #releaseSlot: (() => void) | null = null;
  /** The versions at the last `#isAllowed` check. */
  #permissionsVersion: object | null = null;
  #metadataVersion = -1;

  constructor(context: TailContext, options: MemberOptions, owner: MemberOwner) {
    const { all, scope } = context.tails;
    this.keys = selectKeys(keyLimitOf(context, "READ", options.topic), options.filter);
    this.#context = context;
    this.#options = options;
    this.#owner = owner;
    this.#tail = all.tailOf(scope, options.topic, options.isolation);
    this.#tail.members.add(owner);
  }

  get mayAttach(): boolean {
    return this.#tail.isWorthSharing && this.#isAllowed() && this.#context.tails.engine.quota("fetch") === null;
  }

  get isDone(): boolean {
    return this.#cursor?.finalPositions !== null;
  }

  /** Whether records may be missing because a leader is unavailable. */
  get hasErrors(): boolean {
    return this.#tail.feed?.hasErrors === true;
  }

  /** null: the reader has to read the log itself. One call at a time. Throws if the start cannot be looked up. */
  async attach(topic: TopicInfo, from: TailStart): Promise<LogBounds | null> {
    if (!this.mayAttach || earlierPositions(topic, from).size > 0) return null;
    const { isolation, partitions: listed } = this.#options;
    const partitions = listed ?? topic.partitions.map(({ partition }) => partition);
    if (partitions.some((partition) => (topic.partitions[partition]?.leader ?? -1) === -1)) return null;
    // The buffer may have records that compaction has removed from the log.
    const isHistory = from.from !== "cursor" && from.from !== "latest";
    if (isHistory && topic.config.get("cleanup.policy")?.includes("compact") === true) return null;
    let start = from;
    if (start.from === "last" || start.from === "timestamp") {
      const query = { topic, partitions, start, isolation, deadline: performance.now() + START_TIMEOUT_MS };
      start = cursorAt(await startPositions(this.#context.engine, query));
    }
    if (!this.#isOpen()) return null;
    const admission = await this.#tail.admit({
      engine: this.#context.tails.engine,
      topic,
      start,
      partitions: listed === undefined ? null : new Set(listed),
      keys: this.keys,
      onReady: this.#owner.notify,
    });
    if (admission === null) return null;
    this.#freeSlot();
    this.#cursor = admission.cursor;
    this.#permissionsVersion = null;
    if (!this.#isOpen()) this.detach();
    return admission.bounds;
  }

  poll(): TailEvent | null {
    if (this.isDone) return null;
    const { version } = this.#context.tails.identity.permissions;
    const { metadataVersion, state } = this.#tail.feed!;
    if (version !== this.#permissionsVersion || metadataVersion !== this.#metadataVersion) {
      this.#permissionsVersion = version;
      this.#metadataVersion = metadataVersion;
      if (!this.#isAllowed()) this.detach();
    }
    return state.take(this.#cursor!);
  }

  /** Requires an earlier attach. The positions remain valid after detaching. */
  positions(): Positions {
    return this.#cursor!.state.positionsOf(this.#cursor!);
  }

  logOf(partition: number): LogOffsets | null {
    return this.#cursor!.state.buffers.get(partition)?.log ?? null;
  }

  detach(): void {
    this.#cursor?.state.detach(this.#cursor);
  }

  /** Counts the reader as a private stream until it attaches or closes. Throws a 503 at the limit (TL14). */
  takePrivateSlot(): void {
    const { all, identity } = this.#context.tails;
    this.#releaseSlot ??= all.privateStreams.take(identity.principal);
  }

  close(): void {
    this.#freeSlot();
    this.detach();
    this.#tail.leave(this.#owner);
  }

  #freeSlot(): void {
    this.#releaseSlot?.();
    this.#releaseSlot = null;
  }

  #isOpen(): boolean {
    return this.#tail.members.has(this.#owner);
  }

  /** Otherwise the caller fetches for itself, and the broker rejects or throttles it (TL13). */
  #isAllowed(): boolean {
    const { engine, tails } = this.#context;
    const { topic } = this.#options;
    const mayRead = tails.identity.permissions.allows("READ", "TOPIC", topic) && engine.topic(topic) !== undefined;
    return mayRead && engine.quota("fetch") === null;
  }
}
