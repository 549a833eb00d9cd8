/** Sends a service's audit log entries to the cluster (HS8). Apache Kafka ignores their private tags. */
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  type ActionChange,
  type ActionType,
  type Actor,
  errorCode,
  type Logger,
  readActionChange,
} from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import {
  ACTION_TAG,
  ACTOR_TAG,
  ApiKey,
  jsonTag,
  newIncrementalAlterConfigsRequest,
  type UnknownTag,
} from "@vitrine/protocol/types";

const WAITING_MAX = 1_000;
/** The registry writes changes in batches, so a bulk import is faster than one request for each entry. */
const MERGE_FROM_WAITING = 100;
/** The controller stores this many changes of an entry. */
const MERGED_CHANGES_MAX = 100;
const RETRY_MS = 500;
const DELIVERY_MS = 60_000;
/** Version 1 is the first with tags. Its own connection keeps other requests from waiting behind a burst. */
const CALL = { to: "controller", timeoutMs: 15_000, version: 1, connection: "audit" } as const;

interface Entry {
  readonly actor: Actor;
  readonly action: ActionType;
  readonly changes: ActionChange[];
}

export function withActor<Body>(body: Body, actor: Actor): Body {
  const { unknownTags = [] } = body as { readonly unknownTags?: readonly UnknownTag[] };
  return { ...body, unknownTags: [...unknownTags, jsonTag(ACTOR_TAG, actor)].toSorted((a, b) => a.tag - b.tag) };
}

export class AuditReports {
  readonly #engine: Pick<Engine, "call">;
  readonly #logger: Logger;
  readonly #waiting = new Set<Entry>();
  #last = Promise.resolve();
  #newest: Entry | undefined;
  #dropped = 0;

  constructor(engine: Pick<Engine, "call">, logger: Logger) {
    this.#engine = engine;
    this.#logger = logger;
  }

  add(actor: Actor, action: ActionType, changes: readonly ActionChange[]): void {
    const entry = { actor, action, changes: changes.flatMap((change) => readActionChange(change) ?? []) };
    if (this.#waiting.size >= MERGE_FROM_WAITING && canMerge(this.#newest!, entry))
      return void this.#newest!.changes.push(...entry.changes);
    if (this.#waiting.size >= WAITING_MAX) return this.#drop(entry, `${WAITING_MAX} entries are already waiting`);
    const deadlineMs = performance.now() + DELIVERY_MS;
    this.#waiting.add(entry);
    this.#newest = entry;
    this.#last = this.#last.then(async () => {
      const error = await this.#deliver(entry, deadlineMs).catch(String);
      if (this.#waiting.delete(entry) && error !== null) this.#drop(entry, error);
    });
  }

  close(): void {
    for (const entry of this.#waiting) this.#drop(entry, "the service is stopping");
    this.#waiting.clear();
  }

  /** Returns the error message, or null. A lost response is retried too, because a duplicate is better than a gap. */
  async #deliver(entry: Entry, deadlineMs: number): Promise<string | null> {
    const { actor, ...report } = entry;
    const request = withActor(newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(ACTION_TAG, report)] }), actor);
    while (this.#waiting.has(entry) && performance.now() < deadlineMs) {
      const result = await this.#engine.call(ApiKey.IncrementalAlterConfigs, request, CALL);
      if (result.ok) {
        const [error] = result.body.responses;
        if (error === undefined) return null;
        if (error.errorCode !== errorCode("NOT_CONTROLLER")) return error.errorMessage ?? `error ${error.errorCode}`;
      } else if (result.reason === "unserved") return null;
      await delay(RETRY_MS, undefined, { ref: false });
    }
    return `no controller responded within ${DELIVERY_MS / 1_000} s`;
  }

  #drop(entry: Entry, reason: string): void {
    const count = `${++this.#dropped} so far`;
    this.#logger("warn", `an audit log entry was not confirmed (${count}): ${reason}: ${JSON.stringify(entry)}`);
  }
}

function canMerge(first: Entry, second: Entry): boolean {
  const fits = first.changes.length + second.changes.length <= MERGED_CHANGES_MAX;
  return fits && first.action === second.action && isDeepStrictEqual(first.actor, second.actor);
}
