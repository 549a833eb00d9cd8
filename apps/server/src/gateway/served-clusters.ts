import type { ServedCluster } from "@vitrine/api";
import type { ClusterColour } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import { servedCluster, type ServedClusters } from "@vitrine/http-api";
import type { HttpInstance } from "@vitrine/http-server";

interface Entry {
  /** Read for each listing. */
  readonly engine: Engine;
  readonly instance: HttpInstance;
  /** The path prefix, then `/` for the first cluster or `/clusters/NAME/` for the others. */
  readonly path: string;
  /** Used if the cluster has no configured colour. */
  readonly colour?: ClusterColour;
}

/** The clusters that one gateway serves: each under its name, and the first also at the root path. */
export class ClusterList implements ServedClusters {
  readonly #entries = new Map<string, Entry>();

  add(name: string, entry: Entry): void {
    this.#entries.set(name, entry);
  }

  rows(): readonly ServedCluster[] {
    return Array.from(this.#entries, ([name, { engine, ...at }]) => servedCluster(engine, { name, ...at }));
  }

  instanceOf(name: string): HttpInstance | null {
    return this.#entries.get(name)?.instance ?? null;
  }
}
