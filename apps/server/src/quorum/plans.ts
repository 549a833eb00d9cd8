/** Plans offline changes of the quorum (SPEC.md). No I/O. */
import { assignmentHashOf, type History, historyOf, lineagesConflict, type StoredMetadata } from "@vitrine/broker";
import { partitionKey } from "@vitrine/core";
import { type LogEnd, rebuildImage } from "@vitrine/metadata";
import { failure, type Outcome } from "../outcome.ts";

/** Precedes the first release. Snapshots of earlier releases have no creation time, and a clock may have been unset. */
const EARLIEST_CREATED_MS = Date.UTC(2026, 0);

export interface NodeLocation {
  readonly id: number;
  readonly dir: string;
}

export interface StoppedNode extends NodeLocation {
  /** null: its metadata log is empty. */
  readonly metadata: StoredMetadata | null;
  readonly highWatermark: number;
  /** The time of the last metadata batch; null if there is none after the snapshot. */
  readonly lastChangeMs: number | null;
  /** By `partitionKey` of the topic id. */
  readonly logs: ReadonlyMap<string, LogEnd>;
}

type Survivor = StoppedNode & { readonly metadata: StoredMetadata };

export type Step =
  | { readonly type: "set-aside"; readonly dir: string; readonly to: string }
  | { readonly type: "set-metadata-aside"; readonly dir: string; readonly to: string; readonly isOlderCopy: boolean }
  | { readonly type: "install"; readonly dir: string; readonly endOffset: number; readonly metadata: StoredMetadata };

export interface Rebuild extends ReturnType<typeof rebuildImage> {
  readonly source: Survivor;
  readonly lineage: History;
  readonly steps: readonly Step[];
}

/** The steps that precede the change of `cluster.json` (QV2, QV3). */
export function planGrowth(voter: StoppedNode, added: readonly StoppedNode[]): Outcome<readonly Step[]> {
  const ahead = added
    .filter(hasMetadata)
    .find((node) => !hasMetadata(voter) || !sharesHistory(voter, node) || node.highWatermark > endOffsetOf(voter));
  if (ahead) return failure(`broker ${ahead.id} has metadata that broker ${voter.id} lacks; see \`vitrine recover\``);
  return { ok: true, value: hasMetadata(voter) ? added.map((node) => install(node, voter.metadata)) : [] };
}

/** `nodes` are those on this machine. A restore needs no lost majority, and records no losses (QV20). */
export function planRebuild(
  nodes: readonly StoppedNode[],
  voters: readonly number[],
  wallMs: number,
  { isRestore = false, isOneNode = false, intactVoters = [] as readonly number[] } = {},
): Outcome<Rebuild> {
  const candidates = nodes.filter(hasMetadata);
  const [oldest] = candidates.toSorted(
    ({ metadata: { lineage: a } }, { metadata: { lineage: b } }) =>
      b.generation - a.generation || a.createdMs - b.createdMs,
  );
  if (!oldest) return failure("no metadata has survived here; use another node's directory, or restore a backup");
  const survivors = candidates
    .filter((node) => sharesHistory(oldest, node))
    .toSorted(({ metadata: { image: a } }, { metadata: { image: b } }) => b.epoch - a.epoch || b.offset - a.offset);
  const source = survivors[0]!;
  const { isUnused: isRepeated, generation, createdMs, endOffset } = historyOfNode(source)!;
  if (!isRestore && !isRepeated && survivors.filter(({ id }) => voters.includes(id)).length > voters.length / 2)
    return failure(
      "a majority of the voters has its metadata, so no rebuild is needed; start the cluster, with an empty " +
        "directory for each lost node. If some directories are older copies, move those away and run this again",
    );
  const foreign: readonly StoppedNode[] = candidates.filter(
    (node) => !survivors.includes(node) && !(isRepeated && node.metadata.lineage.generation < generation),
  );
  const kept = new Map([source, ...nodes].filter((node) => !foreign.includes(node)).map((node) => [node.id, node]));
  const remote = isOneNode ? [...source.metadata.image.brokers.keys()].filter((id) => !kept.has(id)) : [];
  const expected = remote.filter((id) => !voters.includes(id) || intactVoters.includes(id));
  const ageMs = wallMs - Math.max(createdMs, EARLIEST_CREATED_MS);
  const rebuilt = rebuildImage(
    source.metadata.image,
    (id, topicId, partition) => kept.get(id)?.logs.get(partitionKey(topicId, partition)) ?? null,
    { ageMs, remote, expected, ...(!isRestore && { lossTimeMs: wallMs }) },
  );
  const assignmentHash = assignmentHashOf(source.metadata.image);
  const origin: Partial<History> = {
    cause: isRestore ? "backup" : "recover",
    ...((isRestore || isOneNode) && { source: { generation, createdMs, endOffset, assignmentHash } }),
  };
  // Repeating a rebuild does not make its data any newer.
  const earlier = source.metadata.lineage;
  const restoredMs = isRestore ? wallMs : earlier.restoredMs;
  const lineage = { ...(isRepeated ? earlier : origin), generation: generation + 1, createdMs: wallMs, restoredMs };
  const metadata = { image: rebuilt.image, lineage };
  const steps = [
    ...foreign.map(({ dir }): Step => ({ type: "set-aside", dir, to: `${dir}.${wallMs}.orphan` })),
    ...kept.values().map((node) => install(node, metadata)),
    ...foreign.map((node) => install({ ...node, metadata: null }, metadata)),
  ];
  return { ok: true, value: { ...rebuilt, source, lineage, steps } };
}

function install(node: StoppedNode, metadata: StoredMetadata): Step {
  return { type: "install", dir: node.dir, endOffset: endOffsetOf(node), metadata };
}

export function historyOfNode({ metadata, lastChangeMs }: StoppedNode) {
  return metadata && historyOf(metadata, lastChangeMs !== null);
}

/** A snapshot of an earlier release has no creation time, but topic ids and incarnation ids are random too. */
function sharesHistory({ metadata: a }: Survivor, { metadata: b }: Survivor): boolean {
  if (lineagesConflict(a.lineage, b.lineage)) return false;
  return (
    a.lineage.createdMs === b.lineage.createdMs ||
    a.image.topicsById.keys().some((id) => b.image.topicsById.has(id)) ||
    a.image.brokers.values().some(({ id, incarnationId }) => b.image.brokers.get(id)?.incarnationId === incarnationId)
  );
}

const hasMetadata = (node: StoppedNode): node is Survivor => node.metadata !== null;
const endOffsetOf = ({ metadata }: StoppedNode) => metadata?.image.offset ?? 0;
