/**
 * Detects a dead broker immediately: the connection to a registered broker breaks and a reconnect is refused. Fencing
 * early is always safe because of epochs. A broker that is merely unresponsive is fenced when its session expires.
 */
import type { NodeId } from "@vitrine/core";
import type { BrokerRegistration, MetadataImage } from "@vitrine/metadata";
import type { ActiveController } from "./active-controller.ts";
import type { PeerEvent } from "../ports.ts";
import type { Runtime } from "../runtime/runtime.ts";

export class DeadBrokers {
  readonly #runtime: Runtime;
  readonly #image: () => MetadataImage;
  readonly #active: () => ActiveController | null;
  /**
   * The nodes that refused their last connection, with their broker epoch at the time. The epoch keeps a restarted
   * broker from being fenced for it.
   */
  readonly #connectionRefusedEpochs = new Map<NodeId, number>();
  /** The epoch in which each broker was fenced for refusing connections. That happens at most once per epoch. */
  readonly #fencedEpochs = new Map<NodeId, number>();

  constructor(runtime: Runtime, image: () => MetadataImage, active: () => ActiveController | null) {
    this.#runtime = runtime;
    this.#image = image;
    this.#active = active;
  }

  onPeerEvent(event: PeerEvent): void {
    if (event.type === "refused") {
      this.#connectionRefusedEpochs.set(event.nodeId, this.#registrationOf(event.nodeId)?.epoch ?? -1);
      this.#fence(event.nodeId);
    } else if (event.type === "connected") this.#connectionRefusedEpochs.delete(event.nodeId);
  }

  /** Connects to each broker, so that a new controller immediately detects those that died with its predecessor. */
  probe(nodes: readonly NodeId[]): void {
    for (const nodeId of nodes) {
      if (nodeId === this.#runtime.config.nodeId) continue;
      this.#runtime.network.probe(nodeId);
      // The connection may have been refused before this node became the controller.
      if (this.#connectionRefusedEpochs.get(nodeId) === this.#registrationOf(nodeId)?.epoch) this.#fence(nodeId);
    }
  }

  /** Prefers the controller's working image, so that an uncommitted fencing is not repeated. */
  #registrationOf(nodeId: NodeId): BrokerRegistration | undefined {
    return (this.#active()?.image ?? this.#image()).brokers.get(nodeId);
  }

  #fence(nodeId: NodeId): void {
    const broker = this.#registrationOf(nodeId);
    const active = this.#active();
    if (!active?.isActive || !broker || broker.fenced) return;
    // A broker that was unfenced again in the same epoch is alive behind a closed port, which makes it unfit (HF22).
    if (this.#fencedEpochs.get(nodeId) === broker.epoch) return;
    this.#fencedEpochs.set(nodeId, broker.epoch);
    const reason = "its process is gone: the connection broke and a reconnect was refused";
    active.execute<"fenceBroker">(
      { type: "fenceBroker", brokerId: nodeId, brokerEpoch: broker.epoch, reason },
      (reply) => {
        // Leadership ended before the commit, so the fencing may have to be repeated if this node is elected again.
        if (!reply && this.#fencedEpochs.get(nodeId) === broker.epoch) this.#fencedEpochs.delete(nodeId);
      },
    );
  }
}
