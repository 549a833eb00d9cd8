/** Conditional writes to a real broker over HTTP and in frames, with a hook between the gateway and the broker. */
import type { Problem, ProducedFrame, ProduceReply } from "@vitrine/api";
import { Admin } from "@vitrine/kafka-client";
import { ApiKey, partitionOfKey } from "@vitrine/protocol";
import { onTestFinished, vi } from "vitest";
import type { Site } from "./page-site.ts";

export const NEW = { "if-none-match": "*" };
export const matching = (version: string | null | undefined) => (version ? { "if-match": version } : NEW);
export const hashed = (key: string, count = 3) => partitionOfKey(Buffer.from(key), count);

export interface Stored {
  readonly key: string;
  readonly value: unknown;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

export async function conditionalTopic(site: Site, partitions = 3, config?: object) {
  const name = await site.newTopic(partitions);
  if (config) await site.admin("PATCH", `/topics/${name}/config`, config);
  const post = (path: string, body: unknown, headers = {}) =>
    fetch(site.url + path, { method: "POST", headers: { ...site.headers, ...headers }, body: JSON.stringify(body) });
  const read = async (path: string) =>
    (await site.admin<{ records: Stored[] }>("GET", `/topics/${name}/${path}`)).records;
  const send = async (body: unknown, headers = {}, path = "records") => {
    const response = await post(`/topics/${name}/${path}`, body, { "content-type": "application/json", ...headers });
    const json = (await response.json()) as ProduceReply & Problem;
    return { ...json, status: response.status, etag: response.headers.get("etag") };
  };
  return {
    name,
    send,
    /** Writes the key k. Null deletes it. */
    put: (value: unknown, headers = {}, fields = {}) => send({ ...envelopeOf("k", value), ...fields }, headers),
    records: () => read("records?limit=10000"),
    latest: async () => (await read("latest?key=k"))[0],
    addPartitions: (count: number) => new Admin(site.engine).createPartitions(name, count),
    async frame(writes: readonly object[], producer?: object, headers = {}) {
      const response = await post(
        "/frames",
        { frames: [{ t: "produce", id: 1, topic: name, writes, producer }] },
        headers,
      );
      return (JSON.parse(/\{"t":"produced".*/.exec(await response.text())![0]) as ProducedFrame).results;
    },
  };
}

const envelopeOf = (key: string, value: unknown) => (value === null ? { key, tombstone: true } : { key, value });

/** A write of a frame. A null version requires that the key has no value. */
export function writeOf(key: string, value: unknown, version?: string | null) {
  return {
    body: JSON.stringify(envelopeOf(key, value)),
    ...(version === null ? { if_none_match: "*" } : { if_match: version }),
  };
}

/** Passes the next request of an API through `hook`. */
export function interceptNext(
  { engine }: Site,
  api: keyof typeof ApiKey,
  hook: (forward: () => Promise<unknown>, body: unknown) => Promise<unknown>,
): void {
  const call = engine.call.bind(engine);
  const spy = vi.spyOn(engine, "call").mockImplementation((...request) => {
    if (request[0] !== ApiKey[api]) return call(...request);
    spy.mockRestore();
    return hook(() => call(...request), request[1]) as never;
  });
  onTestFinished(() => spy.mockRestore());
}
