/** Keeps quorum messages of another history away from raft, and stops a node that cannot rejoin (DG31 to DG33). */
import type { NodeId } from "@vitrine/core";
import { jsonTag, LINEAGE_TAG } from "@vitrine/protocol/types";
import type { Runtime } from "../runtime/runtime.ts";
import { lineageOf, lineagesConflict, type Tagged } from "./lineage.ts";
import type { MetadataLog } from "./metadata-log.ts";

export class LineageGuard {
  readonly #runtime: Runtime;
  readonly #metadata: MetadataLog;
  readonly #onFatal: (reason: string) => void;
  /** The voters whose last response was from another history. */
  readonly #conflicting = new Set<NodeId>();

  constructor(runtime: Runtime, metadata: MetadataLog, onFatal: (reason: string) => void) {
    this.#runtime = runtime;
    this.#metadata = metadata;
    this.#onFatal = onFatal;
  }

  /** A message that is sent or handled before the log's first batch is read would escape the check. */
  whenReady(run: () => void): void {
    this.#metadata.afterFirstRead(run);
  }

  /** Adds this node's lineage to a request or response. */
  tag(body: unknown): unknown {
    const { lineage } = this.#metadata;
    if (lineage === null) return body;
    const message = body as Tagged;
    return { ...message, unknownTags: [...(message.unknownTags ?? []), jsonTag(LINEAGE_TAG, lineage)] };
  }

  accepts(body: unknown): boolean {
    return !lineagesConflict(this.#metadata.lineage, lineageOf(body as Tagged));
  }

  /** Only responses can stop this node, because they come from the voters in its own configuration. */
  acceptsResponse(from: NodeId, body: unknown): boolean {
    if (this.accepts(body)) {
      this.#conflicting.delete(from);
      return true;
    }
    const { config, logger } = this.#runtime;
    if (!this.#conflicting.has(from))
      logger("error", `ignoring node ${from}, whose metadata log has a different history; see that node's log`);
    this.#conflicting.add(from);
    const rebuildsMissed = lineageOf(body as Tagged)!.generation - this.#metadata.lineage!.generation;
    if (rebuildsMissed > 0)
      this.#onFatal(
        `the cluster was rebuilt with \`vitrine recover\` without the data of node ${config.nodeId}. That data is ` +
          "kept, but cannot be merged. Move this node's log directory away, and start the node again",
      );
    else if (rebuildsMissed === 0 && this.#conflicting.size > config.voters.length / 2)
      this.#onFatal(
        `the metadata log of node ${config.nodeId} has a different history than that of the voters ` +
          `${[...this.#conflicting].toSorted((a, b) => a - b).join(", ")}, which may have lost their directories and ` +
          "formed a new cluster. This node's data is kept. To continue from it, stop all nodes and run " +
          "`vitrine recover` on this node's directory. To join the others instead, move its log directory away",
      );
    return false;
  }
}
