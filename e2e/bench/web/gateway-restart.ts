/** Kills the gateway under many subscribers of the real client, while records are written through a broker. */
import { connect } from "@vitrine/live-client/browser";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { gatewayPid } from "../../fixtures/system/process-memory.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { cpuSecondsOf } from "../cpu-seconds.ts";
import { type BenchOptions, type BenchRow, rounded } from "../result.ts";
import { Deliveries, recordText } from "./deliveries.ts";
import { TOPIC } from "./feeds.ts";
import { LightSocket } from "./light-socket.ts";
import { openAll, reportFailedWrite, untilDelivered } from "./measure-feed.ts";
import { rowName, SYSTEMS, type Workload } from "./shapes.ts";

export async function measureRestart(
  cluster: RunningCluster,
  workload: Workload,
  options: BenchOptions,
): Promise<BenchRow> {
  const { subscribers, recordsPerSecond } = workload;
  await createTopic(cluster, TOPIC, { partitions: 1, replication: cluster.ready.brokers.length });
  using stack = new DisposableStack();
  stack.adopt(globalThis.WebSocket, (own) => void Object.assign(globalThis, { WebSocket: own }));
  Object.assign(globalThis, { WebSocket: LightSocket });
  const deliveries = new Deliveries(workload);
  const served = new Set<number>();
  const subscribe = (subscriber: number) =>
    new Promise<() => void>((resolve, reject) => {
      const client = connect(cluster.url);
      client.subscribe<string>(
        TOPIC,
        (records) => {
          served.add(subscriber);
          for (const { value } of records) deliveries.receive(subscriber, value, performance.now());
        },
        { onCaughtUp: () => resolve(() => client.close()), onError: ({ detail }) => reject(new Error(detail)) },
      );
    });
  stack.use(await openAll(subscribers, subscribe));
  const publisher = stack.adopt(connect(cluster.ready.brokers[0]!.http), (client) => client.close());
  const publish = () =>
    void publisher.produce(TOPIC, { value: recordText(deliveries.add(performance.now())) }).catch(reportFailedWrite);
  publish();
  await untilDelivered(deliveries);

  served.clear();
  process.kill(gatewayPid(cluster), "SIGKILL");
  const killedMs = performance.now();
  const timer = stack.adopt(setInterval(publish, 1000 / recordsPerSecond), clearInterval);
  await waitFor(() => served.size === subscribers, {
    everyMs: 50,
    timeoutMs: 120_000,
    what: () => `${subscribers - served.size} of ${subscribers} subscribers to resume`,
  });
  const resumedSeconds = (performance.now() - killedMs) / 1000;
  options.log(`  the new gateway has used ${cpuSecondsOf(gatewayPid(cluster))} CPU seconds`);
  clearInterval(timer);
  // A duplicate would arrive before this record.
  publish();
  await untilDelivered(deliveries);
  return {
    shape: `${rowName(workload, SYSTEMS.vitrine)}, gateway killed`,
    figures: { wrong: deliveries.wrong, "all resumed after s": rounded(resumedSeconds) },
  };
}
