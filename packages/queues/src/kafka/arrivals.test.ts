import { Admin, Producer } from "@vitrine/kafka-client";
import type { CallResult } from "@vitrine/kafka-client/engine";
import { ApiKey, type FetchResponse } from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { partitionsOf, type SourcePartition } from "../native/leader-call.ts";
import { Arrivals } from "./arrivals.ts";

test("QK5 a new record in any partition ends the wait for its topic, and older records end none", async () => {
  const broker = await startBroker();
  onTestFinished(() => broker.stop());
  const { engine } = broker;
  const topics = [];
  for (const [name, partitions] of Object.entries({ mail: 3, reports: 2 })) {
    const { topicId } = await new Admin(engine).ensureTopic({ name, partitions, replicationFactor: 1, configs: {} });
    topics.push({ name, id: topicId });
  }
  const partitions = partitionsOf(engine, { queue: "jobs", topics });
  const producer = new Producer(engine);
  const write = async ({ topic, partition }: SourcePartition, count: number) => {
    const jobs = Array.from({ length: count }, () => ({
      key: null,
      value: null,
      headers: [],
      timestampMs: Date.now(),
    }));
    const to = { topic: engine.topic(topic)!, partition, acks: "all", timeoutMs: 30_000 } as const;
    expect(await producer.send(to, jobs)).toMatchObject({ ok: true });
  };
  for (const [index, at] of partitions.entries()) await write(at, 1 + index);

  // A wait that times out also reports a change, so only the responses show what ended it.
  const { mock } = vi.spyOn(engine, "call");
  const fetched = () =>
    mock.settledResults
      .filter((_, index) => mock.calls[index]![0] === ApiKey.Fetch)
      .flatMap(({ type, value }) => (type === "fulfilled" ? [value as CallResult<FetchResponse>] : []))
      .flatMap((result) => (result.ok ? result.body.responses : []))
      .flatMap(({ topicId, partitions: rows }) =>
        rows.filter(({ records }) => records?.length).map(({ partitionIndex }) => `${topicId}/${partitionIndex}`),
      );
  const fetchCount = () => mock.calls.filter(([apiKey]) => apiKey === ApiKey.Fetch).length;
  const fetchesSent = (count: number) => expect.poll(fetchCount, { interval: 1 }).toBeGreaterThanOrEqual(count);
  // Like a waiting receive, this watches again after each change.
  let isWaiting = true;
  onTestFinished(() => void (isWaiting = false));
  const arrivals = new Arrivals(engine, () => {
    if (isWaiting) arrivals.watch(partitions);
  });
  arrivals.watch(partitions);
  await fetchesSent(topics.length);

  const written: string[] = [];
  for (const at of partitions) {
    const before = fetchCount();
    await write(at, 1);
    written.push(`${at.topicId}/${at.partition}`);
    await fetchesSent(before + 1);
    expect(fetched().toSorted()).toEqual(written.toSorted());
  }
});
