/**
 * The client port, which opens once the broker has registered. Until then connections are refused, as in Kafka: every
 * client then tries its next bootstrap address, whereas kafkajs keeps retrying an address that accepts and closes.
 * Other brokers list this one only after it is unfenced, so no client is directed to a closed port.
 */
import type { Broker } from "@vitrine/broker";
import { listen, type Listener, type ListenerOptions } from "@vitrine/broker/listener";
import type { OutageMode } from "@vitrine/core";

export interface ClientListener extends Pick<Listener, "connectionCount" | "clients" | "close"> {
  /** Resolves when the port is open; rejects with the system's error if another process has taken it meanwhile. */
  readonly opened: Promise<void>;
}

/** Call before the broker starts. Rejects with the system's error if the port is not available now. */
export async function listenOnceRegistered(broker: Broker, options: ListenerOptions): Promise<ClientListener> {
  // A port conflict is reported at once, not after an election.
  await (await listen(options)).close();
  const { nodeId, incarnationId } = broker.config;
  const opened = Promise.withResolvers<void>();
  let opening: Promise<void> | null = null;
  let listener: Listener | null = null;
  let outage: OutageMode | null = null;
  broker.faults.onOutage((mode) => {
    outage = mode;
    listener?.setOutage(mode);
  });
  const open = async () => {
    listener = await listen(options);
    listener.setOutage(outage);
  };
  const stopWatching = broker.onDelta(({ after }) => {
    if (after.brokers.get(nodeId)?.incarnationId !== incarnationId) return;
    stopWatching();
    opening = open().then(opened.resolve, opened.reject);
  });
  return {
    opened: opened.promise,
    get connectionCount() {
      return listener?.connectionCount ?? 0;
    },
    clients: () => listener?.clients() ?? [],
    async close() {
      stopWatching();
      await opening;
      await listener?.close();
    },
  };
}
