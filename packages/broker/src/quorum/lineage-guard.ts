/** Keeps quorum messages of another history away from raft, and carries out `decideLineage` (DG31 to DG36). */
import type { NodeId } from "@vitrine/core";
import { jsonTag, LINEAGE_TAG } from "@vitrine/protocol/types";
import { METADATA_LOG } from "@vitrine/storage/log";
import type { Runtime } from "../runtime/runtime.ts";
import { conflictMessage, decideLineage, type LineageFacts, mayHaveNewerData, votersOf } from "./lineage-decision.ts";
import { assignmentHashOf, type History, historyOf, lineageOf, lineagesConflict, type Tagged } from "./lineage.ts";
import type { MetadataLog } from "./metadata-log.ts";

/** A node without a leader queries every voter several times within this period. */
const RESPONSE_VALID_MS = 10_000;
/** How long a backup waits for an intact voter that starts at about the same time. */
const START_WAIT_MS = 20_000;

interface GuardOptions {
  readonly recoverCommand: string;
  readonly hasQuorum: () => boolean;
  readonly onFatal: (reason: string) => void;
}

export class LineageGuard {
  readonly #runtime: Runtime;
  readonly #metadata: MetadataLog;
  readonly #options: GuardOptions;
  readonly #responses = new Map<NodeId, { readonly history: History | null; readonly atMs: number }>();
  #startMs: number | undefined;
  #lastQuorumMs = -Infinity;
  #adopted: History | null = null;

  constructor(runtime: Runtime, metadata: MetadataLog, options: GuardOptions) {
    this.#runtime = runtime;
    this.#metadata = metadata;
    this.#options = options;
  }

  /** A message that is sent or handled before the log's first batch is read would escape the check. */
  whenReady(run: () => void): void {
    this.#metadata.afterFirstRead(run);
  }

  /** Until the new history's snapshot arrives, this node appears empty and must not be elected. */
  get isAdopting(): boolean {
    return lineagesConflict(this.#adopted, this.#metadata.lineage);
  }

  get isWaiting(): boolean {
    const own = this.#own();
    return own?.isUnused === true && decideLineage(this.#facts(own)).type !== "continue";
  }

  /** The voters with a later history that has served. */
  supersedingVoters(): NodeId[] {
    const own = this.#own();
    if (own === null) return [];
    const supersedes = (peer: History | null) => peer && !peer.isUnused && peer.generation > own.generation;
    return [...this.#facts(own).peers].flatMap(([id, peer]) => (supersedes(peer) ? [id] : []));
  }

  /** Adds this node's history to a request or a response. */
  tag(body: unknown): unknown {
    const own = this.#own();
    if (own === null || this.isAdopting) return body;
    const message = body as Tagged;
    return { ...message, unknownTags: [...(message.unknownTags ?? []), jsonTag(LINEAGE_TAG, own)] };
  }

  accepts(body: unknown): boolean {
    if (this.#options.hasQuorum()) this.#lastQuorumMs = this.#runtime.nowMs;
    return !lineagesConflict(this.#adopted ?? this.#metadata.lineage, lineageOf(body as Tagged)) && !this.isWaiting;
  }

  /** Only responses can stop this node, because they come from the voters in its own configuration. */
  acceptsResponse(from: NodeId, body: unknown): boolean {
    const { config, logger, nowMs, store } = this.#runtime;
    const [own, history] = [this.#own(), lineageOf(body as Tagged)];
    const isConflict = lineagesConflict(own, history);
    if (isConflict && !lineagesConflict(own, this.#responses.get(from)?.history ?? null))
      logger("error", `ignoring node ${from}, whose metadata log has a different history; see that node's log`);
    this.#responses.set(from, { history, atMs: nowMs });
    if (this.#adopted && (!this.isAdopting || votersOf(this.#adopted, this.#facts(own!).peers).length === 0))
      this.#adopted = null;
    if (!isConflict || this.#adopted || this.#options.hasQuorum()) return this.accepts(body);
    const facts = { ...this.#facts(own!), assignmentHash: () => assignmentHashOf(this.#metadata.image) };
    const decision = decideLineage(facts);
    if (!("other" in decision)) return false;
    // The assignments are known only after the replay.
    const isReplaying = this.#metadata.position < (store.logs.get(METADATA_LOG)?.highWatermark ?? 0);
    if (isReplaying && decision.type === "adopt" && mayHaveNewerData(own!, decision.other)) return false;
    if (!config.roles.broker && !config.roles.controller)
      this.#options.onFatal("the cluster was rebuilt or restored; start this gateway again");
    else if (decision.type === "stop")
      this.#options.onFatal(conflictMessage(config.nodeId, facts, decision.other, this.#options.recoverCommand));
    else {
      logger("warn", "the cluster was rebuilt; this node adopts the new metadata, and keeps its partition logs");
      this.#adopted = decision.other;
    }
    return false;
  }

  #own(): History | null {
    const { store } = this.#runtime;
    const { lineage, image } = this.#metadata;
    const endOffset = store.logs.get(METADATA_LOG)?.logEndOffset ?? 0;
    return lineage && { ...historyOf({ lineage, image }, endOffset !== store.latestSnapshot()?.endOffset), endOffset };
  }

  #facts(own: History): LineageFacts {
    const { config, nowMs } = this.#runtime;
    // A voter that was empty beside a quorum has copied its log since.
    const valid = [...this.#responses].filter(
      ([, { history, atMs }]) => nowMs - atMs < RESPONSE_VALID_MS && (history !== null || atMs > this.#lastQuorumMs),
    );
    return {
      own,
      peers: new Map(valid.map(([id, { history }]) => [id, history])),
      voterCount: config.voters.length,
      isVoter: config.roles.controller,
      hasServed: this.#lastQuorumMs > -Infinity,
      isStarting: nowMs - (this.#startMs ??= nowMs) < START_WAIT_MS,
    };
  }
}
