/** An in-memory registry for tests of decisions and responses. Its records are still serialized and parsed again. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { InjectOptions } from "fastify";
import { RegistryError } from "../src/registry-error.ts";
import type { RegistryAccess } from "../src/rest/exchange.ts";
import { createRegistryServer } from "../src/rest/server.ts";
import type { Decision, RegistryRecord } from "../src/state/decision.ts";
import { formatKey, parseKey } from "../src/state/record-key.ts";
import { Registry } from "../src/state/registry.ts";

/** Creating a server is slow, so all registries share one, which uses the registry that is calling. */
const calling = new AsyncLocalStorage<MemoryRegistry>();
const server = createRegistryServer({
  registry: {
    get known() {
      return calling.getStore()!.known;
    },
    read: (respond) => calling.getStore()!.read(respond),
    change: (decide) => calling.getStore()!.change(decide),
  },
  clusterId: "cluster",
  access: {},
});
await server.ready();

export class MemoryRegistry implements RegistryAccess {
  known = new Registry();
  /** The serialized records. */
  readonly written: { readonly key: string; readonly value: string | null; readonly idMax: number | null }[] = [];

  read<Result>(respond: (registry: Registry) => Result | RegistryError): Promise<Result | RegistryError> {
    return Promise.resolve(respond(this.known));
  }

  change<Reply>(decide: (registry: Registry) => Decision<Reply> | RegistryError): Promise<Reply | RegistryError> {
    const decision = decide(this.known);
    if (decision instanceof RegistryError) return Promise.resolve(decision);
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
    const request = {
      method: method as NonNullable<InjectOptions["method"]>,
      url: path,
      body: body === undefined ? "" : JSON.stringify(body),
    };
    const response = await calling.run(this, async () => server.inject(request));
    const isText = String(response.headers["content-type"]).startsWith("text/");
    return [response.statusCode, isText ? response.body : response.json()];
  }

  #apply(registry: Registry, { key, value, idMax }: (typeof this.written)[number]): void {
    const read = value === null ? null : (JSON.parse(value) as Record<string, unknown>);
    registry.state.apply(parseKey(JSON.parse(key))!, read, { writtenMs: 1, idMax });
  }
}
