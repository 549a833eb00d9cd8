/** A running node's peer network, which has no connections to or from nodes whose release is too old (RG2, RG3). */
import { setTimeout as delay } from "node:timers/promises";
import { isTooOld, type Logger, type NodeId, TOO_OLD_FIX, tooOldText, VERSION } from "@vitrine/core";
import { type PeerNetworkOptions, TcpPeerNetwork } from "@vitrine/kafka-connections";
import type { PeerEndpoint } from "@vitrine/protocol/types";
import { askRelease, type PeerAccess } from "./peer-releases.ts";

const ASK_TIMEOUT_MS = 5_000;
const RECHECK_REJECTED_MS = 1_000;
/** A starting node holds the request until it has joined, so with a short pause it is found out at that moment. */
const RECHECK_STARTING_MS = 100;
const NODE_USER = /^node-(?<id>\d+)(?:@(?<release>.+))?$/;

/** The user as which a node logs in to other nodes. They check only the secret, so the name can carry the release. */
export const nodeUser = (nodeId: NodeId): string => `node-${nodeId}@${VERSION}`;

export interface GuardedNetworkOptions extends Omit<PeerNetworkOptions, keyof PeerAccess>, PeerAccess {
  readonly logger: Logger;
  /** Called with each rejected node's release, whenever they change. */
  readonly onRejected: (releases: ReadonlyMap<NodeId, string>) => void;
}

export class GuardedNetwork extends TcpPeerNetwork {
  readonly #options: GuardedNetworkOptions;
  #endpoints: readonly PeerEndpoint[] = [];
  readonly #rejected = new Map<NodeId, string>();
  /** The nodes that are being asked, or will be asked again. */
  readonly #watched = new Set<NodeId>();

  constructor(options: GuardedNetworkOptions) {
    super(options);
    this.#options = options;
    // An old leader need not connect to this node for this node to follow it.
    this.onPeerEvent(({ type, nodeId }) => {
      if (type === "connected") this.#check(nodeId);
    });
  }

  override setEndpoints(endpoints: readonly PeerEndpoint[]): void {
    this.#endpoints = endpoints;
    super.setEndpoints(endpoints.filter(({ nodeId }) => !this.#rejected.has(nodeId)));
  }

  override close(): void {
    this.#endpoints = [];
    super.close();
  }

  onLogin(user: string): void {
    const node = nodeOf(user);
    // 0.6.0 does not name its release, so on the wire it looks like the releases that are too old.
    if (node !== null && (node.release === undefined || isTooOld(node.release))) this.#check(node.id);
  }

  /** Why a user of the peer listener is rejected, or null. */
  rejectionOf(user: string): string | null {
    const node = nodeOf(user);
    const release = node && (node.release ?? this.#rejected.get(node.id));
    return node && release && isTooOld(release) ? rejectionText(node.id, release) : null;
  }

  #check(nodeId: NodeId): void {
    if (this.#watched.has(nodeId)) return;
    this.#watched.add(nodeId);
    void this.#watch(nodeId).finally(() => this.#watched.delete(nodeId));
  }

  /** Asks until the node gives a release that works, or is gone. */
  async #watch(nodeId: NodeId): Promise<void> {
    for (;;) {
      const endpoint = this.#endpoints.find((one) => one.nodeId === nodeId);
      const report = endpoint ? await askRelease(endpoint, this.#options, ASK_TIMEOUT_MS) : "unreachable";
      const tooOld = typeof report === "object" && isTooOld(report.release) ? report.release : undefined;
      this.#setRejected(nodeId, tooOld);
      if (tooOld === undefined && report !== "starting") return;
      await delay(tooOld === undefined ? RECHECK_STARTING_MS : RECHECK_REJECTED_MS, null, { ref: false });
    }
  }

  #setRejected(nodeId: NodeId, release: string | undefined): void {
    if (release === this.#rejected.get(nodeId)) return;
    if (release === undefined) this.#rejected.delete(nodeId);
    else {
      this.#rejected.set(nodeId, release);
      this.#options.logger("error", rejectionText(nodeId, release));
    }
    this.setEndpoints(this.#endpoints);
    this.#options.onRejected(this.#rejected);
  }
}

/** Null for a gateway. */
function nodeOf(user: string): { readonly id: NodeId; readonly release: string | undefined } | null {
  const groups = NODE_USER.exec(user)?.groups;
  return groups ? { id: Number(groups["id"]), release: groups["release"] } : null;
}

function rejectionText(nodeId: NodeId, release: string): string {
  return `${tooOldText([{ role: "node", name: String(nodeId), release }])}. ${TOO_OLD_FIX}`;
}
