/** The cost of Kafka connections: idle ones, and consumers that wait for records at the end of a partition. */
import { ApiKey, encodeRequest, newApiVersionsRequest, newFetchRequest } from "@vitrine/protocol";
import { newFetchRequestFetchPartition, newFetchRequestFetchTopic } from "@vitrine/protocol";
import { startCluster } from "../fixtures/cluster/cluster.ts";
import { createTopic, describeTopic } from "../fixtures/cluster/topics.ts";
import { CURVE_METHOD, measureCurve } from "./curve.ts";
import { RepeatedRequest } from "./repeated-request.ts";
import { addCpu } from "./cpu-seconds.ts";
import type { Bench, BenchOptions, Measured } from "./result.ts";

const POINTS = [0, 1_000, 2_500, 5_000];
/** The number of connections opened concurrently. */
const CONCURRENCY = 50;
/** Defaults of Kafka's consumer. */
const FETCH_WAIT_MS = 500;
const FETCH_BYTES = 50 << 20;
const PARTITION_BYTES = 1 << 20;
const CLIENT_ID = "bench";

type Kind = "idle" | "waiting";

export const connections: Bench = {
  name: "connections",
  title: "Kafka connections",
  async run(options) {
    const idle = await measure("idle", options);
    const waiting = await measure("waiting", options);
    return {
      method:
        "Connections are spread over three brokers. An idle connection sends one ApiVersions request. A waiting " +
        `consumer repeats a Fetch on an idle partition with \`fetch.max.wait.ms\` ${FETCH_WAIT_MS}. ${CURVE_METHOD}`,
      cpuSeconds: addCpu([idle.cpuSeconds, waiting.cpuSeconds]),
      rows: [...idle.rows, ...waiting.rows.slice(1)],
    };
  },
};

async function measure(kind: Kind, options: BenchOptions): Promise<Measured> {
  await using cluster = await startCluster();
  await createTopic(cluster, "read", { partitions: cluster.ready.brokers.length, replication: 3 });
  const { partitions } = await describeTopic(cluster, "read");
  const open: RepeatedRequest[] = [];
  const openOne = async (number: number) => {
    const { partition, leader } = partitions[number % partitions.length]!;
    const broker = cluster.ready.brokers.find(({ id }) => id === leader)!;
    const connection = await RepeatedRequest.open(broker.kafka);
    const hello = encodeRequest(
      { apiKey: ApiKey.ApiVersions, apiVersion: 3, correlationId: 1, clientId: CLIENT_ID },
      newApiVersionsRequest({ clientSoftwareName: CLIENT_ID, clientSoftwareVersion: "1" }),
    );
    connection.send(hello);
    open.push(connection);
    if (kind === "idle") return;
    const fetch = fetchOf(partition);
    connection.onResponse = () => connection.send(fetch);
  };
  try {
    return await measureCurve(
      cluster,
      {
        points: POINTS,
        what: kind === "idle" ? "idle connections" : "waiting consumers",
        async growTo(count) {
          while (open.length < count) {
            const more = Math.min(CONCURRENCY, count - open.length);
            await Promise.all(Array.from({ length: more }, (_, i) => openOne(open.length + i)));
          }
          const lost = open.filter(({ isOpen }) => !isOpen).length;
          if (lost > 0) throw new Error(`${lost} of ${count} connections were closed`);
        },
      },
      options,
    );
  } finally {
    for (const connection of open) connection.close();
  }
}

function fetchOf(partition: number): Uint8Array {
  const partitions = [newFetchRequestFetchPartition({ partition, partitionMaxBytes: PARTITION_BYTES })];
  return encodeRequest(
    { apiKey: ApiKey.Fetch, apiVersion: 12, correlationId: 2, clientId: CLIENT_ID },
    newFetchRequest({
      maxWaitMs: FETCH_WAIT_MS,
      minBytes: 1,
      maxBytes: FETCH_BYTES,
      sessionId: 0,
      sessionEpoch: -1,
      topics: [newFetchRequestFetchTopic({ topic: "read", partitions })],
    }),
  );
}
