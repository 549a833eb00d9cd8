/** An in-memory registry for tests of decisions and responses. Its records are still serialized and parsed again. */
import { Refusal } from "../src/refusal.ts";
import { answerRegistry } from "../src/rest/answer.ts";
import type { RegistryAccess } from "../src/rest/exchange.ts";
import type { Decision, RegistryRecord } from "../src/state/decision.ts";
import { formatKey, parseKey } from "../src/state/record-key.ts";
import { Registry } from "../src/state/registry.ts";

export class MemoryRegistry implements RegistryAccess {
  known = new Registry();
  /** As they would lie in the topic. */
  readonly written: { readonly key: string; readonly value: string | null; readonly idMax: number | null }[] = [];

  read<Answer>(answer: (registry: Registry) => Answer | Refusal): Promise<Answer | Refusal> {
    return Promise.resolve(answer(this.known));
  }

  change<Reply>(decide: (registry: Registry) => Decision<Reply> | Refusal): Promise<Reply | Refusal> {
    const decision = decide(this.known);
    if (decision instanceof Refusal) return Promise.resolve(decision);
    for (const record of decision.records) this.write(record);
    return Promise.resolve(decision.reply);
  }

  write({ key, value, idMax }: RegistryRecord): void {
    const record = { key: formatKey(key), value: value === null ? null : JSON.stringify(value), idMax: idMax ?? null };
    this.written.push(record);
    this.#apply(this.known, record);
  }

  /** What another registry reads; `compacted`: only the last record of each key, without tombstones. */
  reload(compacted = false): void {
    this.known = new Registry();
    const last = new Map(this.written.map((record, at) => [record.key, at]));
    for (const [at, record] of this.written.entries())
      if (!compacted || (last.get(record.key) === at && record.value !== null)) this.#apply(this.known, record);
  }

  /** Status and body of a call. */
  async call(method: string, path: string, body?: unknown): Promise<readonly [status: number, body: unknown]> {
    const { pathname, searchParams } = new URL(path, "http://registry");
    const reply = await answerRegistry(this, "cluster", {
      method,
      path: pathname,
      query: searchParams,
      body: body === undefined ? "" : JSON.stringify(body),
      acceptsUnknownProperties: false,
    });
    return [reply.status, reply.body];
  }

  #apply(registry: Registry, { key, value, idMax }: (typeof this.written)[number]): void {
    const read = value === null ? null : (JSON.parse(value) as Record<string, unknown>);
    registry.state.apply(parseKey(JSON.parse(key))!, read, { writtenMs: 1, idMax });
  }
}
