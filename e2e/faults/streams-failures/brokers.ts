/** The cluster of a failure test. */
import { type KafkaEngine, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import type { Target } from "../../references/clients/target.ts";

/** By default, a broker waits 30 s for a frozen peer, for example to write a transaction marker. */
export const KAFKA_SETTINGS = {
  "request.timeout.ms": "5000",
  "controller.socket.timeout.ms": "5000",
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
};

/** These addresses bypass the target's recording proxy. */
export function serversOf(target: Target): string {
  return target.brokerIds.map((id) => target.addressOf(id)).join();
}

export function openEngine(target: Target): Promise<KafkaEngine> {
  const addresses = target.brokerIds.map((id) => new URL(`kafka://${target.addressOf(id)}`));
  return openKafkaEngine({
    bootstrap: addresses.map(({ hostname, port }) => ({ host: hostname, port: Number(port) })),
  });
}
