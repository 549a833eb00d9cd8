/**
 * Keeps a process that runs on a copy of another node's directory out of the cluster (HF7). With the other node's id,
 * it could vote a second time, acknowledge records that the real node lacks, and register while that node restarts.
 *
 * The real node is the one that its peers find at its address. A process that is told otherwise sends nothing but
 * probes, until the peers find it there. It does not exit, because a service manager would start it again, and the new
 * process could not tell that it is a copy while the real node is down.
 */
import type { NodeId } from "@vitrine/core";
import type { BrokerOptions } from "../broker-options.ts";
import type { PeerNetwork } from "../ports.ts";
import type { Sighting } from "./probe.ts";

export class Standby {
  /** The network for all of the node's components. */
  readonly network: PeerNetwork;
  readonly #options: BrokerOptions;
  #isActive = false;

  constructor(options: BrokerOptions) {
    this.#options = options;
    const { network, scheduler } = options;
    this.network = {
      setEndpoints: (endpoints) => network.setEndpoints(endpoints),
      probe: (to) => network.probe(to),
      onPeerEvent: (listener) => network.onPeerEvent(listener),
      request: (to, connectionKind, request, timeoutMs, onResult) => {
        if (this.#isActive && connectionKind !== "fitness")
          scheduler.soon(() => onResult({ ok: false, reason: "not-sent" }));
        else network.request(to, connectionKind, request, timeoutMs, onResult);
      },
    };
  }

  /** Takes what each peer last found at this node's address. While the real node is down, no process responds there. */
  update(sightings: readonly (readonly [NodeId, Sighting])[]): void {
    const isFound = sightings.some(([, sighting]) => sighting === "this-process");
    const [witness] = sightings.find(([, sighting]) => sighting === "another-process") ?? [];
    if (this.#isActive && isFound) {
      this.#isActive = false;
      this.#options.logger?.("info", "the other nodes now find this process at its address, so it joins the cluster");
    } else if (!this.#isActive && !isFound && witness !== undefined) {
      this.#isActive = true;
      const { config, logger, onStandby } = this.#options;
      const message =
        `this process runs on a copy of node ${config.nodeId}'s directory: node ${witness} finds another process ` +
        "with that id at the node's address. It stays out of the cluster; stop it. To move the node to this " +
        "machine, stop both processes, copy the directory again, and give this machine the node's address";
      logger?.("error", message);
      onStandby?.(message);
    }
  }
}
