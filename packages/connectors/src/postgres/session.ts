/** Connects to the database, checks the position against it, and starts a snapshot or the replication stream. */
import type { SourceRecord } from "@vitrine/connect/plugin";
import type { Client } from "pg";
import type { CaptureRules } from "./records/capture-rules.ts";
import { Catalog, listPartitions } from "./database/catalog.ts";
import type { RecordContext } from "./records/change-records.ts";
import type { Connections } from "./database/connection.ts";
import { lsnNumber } from "./database/lsn.ts";
import { isSignalTable } from "./incremental/settings.ts";
import { CompleteChanges } from "./large-values/complete-changes.ts";
import { readsLargeValues } from "./large-values/settings.ts";
import { type LogPosition, type SlotRecord, resumeProblem } from "./position.ts";
import type { CatalogWatch } from "./consistency/catalog-watch.ts";
import { ReplicationStream } from "./database/replication-stream.ts";
import { type ClaimHistory, slotClaims } from "./database/claims.ts";
import { DEFAULT_SLOT, topicPrefix } from "./settings.ts";
import {
  announceSnapshot,
  chooseSlot,
  createSlot,
  dropSlot,
  enableFailover,
  inspectServer,
  lockSlot,
  replicationName,
} from "./database/slot.ts";
import { beginSnapshot, readSnapshot } from "./database/snapshot-reader.ts";

export interface SessionPlan {
  readonly connector: string;
  readonly rules: CaptureRules;
  readonly context: RecordContext;
  readonly watch: CatalogWatch;
  /** null: the connector is new. */
  readonly position: LogPosition | null;
  readonly slot: SlotRecord | null;
  readonly needsSnapshot: boolean;
  /** Reads the stored position again: a previous task may have stored one after this task started. */
  readonly storedPosition: () => Promise<LogPosition | null>;
  readonly onSilence: (isSilent: boolean) => void;
}

const DROPPED = "the slot was dropped when the connector was deleted";

/** `position` is where streaming starts, after the snapshot if there is one. `slot` is null if none is needed. */
export type Session = { readonly position: LogPosition; readonly slot: SlotRecord | null } & (
  | { readonly snapshot: AsyncGenerator<SourceRecord[]> }
  | {
      readonly stream: ReplicationStream;
      /** What the task reads instead of the stream. */
      readonly changes: Pick<CompleteChanges, "read">;
      readonly catalog: Catalog;
      readonly client: Client;
    }
);

export async function openSession(connections: Connections, plan: SessionPlan): Promise<Session> {
  const { connector, rules, context } = plan;
  const { config, warn } = context;
  const { "snapshot.mode": mode, "database.dbname": database } = config;
  const client = await connections.open();
  const checkPartitions = async (viaRoot: boolean) => {
    if (viaRoot) for (const { partition, root } of await listPartitions(client)) rules.checkPartition(partition, root);
  };
  if (mode === "initial_only") {
    await beginSnapshot(client, null);
    const { rows } = await client.query<{ lsn: string }>(
      "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END AS lsn",
    );
    const position = plan.position ?? { lsn: lsnNumber(rows[0]!.lsn), change: 0, system: null };
    await checkPartitions(config["publish.via.partition.root"]);
    return {
      position,
      slot: plan.slot,
      snapshot: readSnapshot(client, { rules, context, publication: null, position }),
    };
  }

  const replication = await connections.openReplication(replicationName(connector));
  const isDropped = plan.slot?.state === "dropped";
  // Stored offsets of earlier releases name no slot.
  const recorded = isDropped ? null : (plan.slot?.name ?? (plan.position && DEFAULT_SLOT));
  const slot = config["slot.name"] ?? recorded ?? (await chooseSlot(client, connector, database));
  const unlock = await lockSlot(client, slot);
  const isNew = plan.position === null;
  const server = await inspectServer(client, replication, { slot, connector, isNew: isNew || isDropped });
  const trustsSlot = config["offset.mismatch.strategy"] !== "trust_offset";
  const problemOf = (position: LogPosition | null) => position && resumeProblem(position, server, trustsSlot);
  let { position: resumed, needsSnapshot } = plan;
  const problem = isDropped && !isNew ? DROPPED : problemOf(resumed);
  if (problem !== null) {
    const stored = isDropped ? null : await plan.storedPosition();
    // An earlier position would hide that records were sent for changes which the server no longer has.
    resumed = stored !== null && stored.lsn > resumed!.lsn && problemOf(stored) === null ? stored : null;
    if (resumed === null) {
      const message = `cannot resume from the replication slot ${slot}: ${problem}`;
      needsSnapshot ||=
        mode === "when_needed" || mode === "always" || (isDropped && mode !== "no_data" && mode !== "never");
      if (!needsSnapshot && mode === "replica")
        throw new Error(`${message}; to copy the tables again, stop the connector, reset its offsets and resume it`);
      if (!needsSnapshot)
        throw new Error(`${message}; to take a new snapshot, set snapshot.mode=when_needed, or reset the offsets`);
      warn(`${message}; taking a new snapshot`);
    }
  }

  const published: CaptureRules = {
    ...rules,
    isCaptured: (table) => rules.isCaptured(table) || isSignalTable(config, table),
  };
  const claim = (await slotClaims(client, slot)).find((one) => one.connector === connector);
  const needsSlot = server.slot === null || server.slot.isLost;
  const isCreated = needsSlot || claim?.createdSlot || (plan.slot?.name === slot && plan.slot.state === "created");
  const [prefix, own] = [topicPrefix(config), { name: slot, state: isCreated ? "created" : "found" } as const];
  const hasSent = claim?.sentTo === prefix;
  const history: ClaimHistory = {
    ...(isCreated && { createdSlot: true }),
    ...((hasSent || !needsSnapshot) && { sentTo: prefix }),
  };
  // The publication must be older than every change that the slot decodes.
  const { viaRoot, unreadable, truncated } = await plan.watch.open(client, {
    plan: { config, rules: published, connector, slot, history },
    takesSnapshot: needsSnapshot,
    isNew,
    isReset: isNew && hasSent,
    gap: resumed === null ? problem : resumeProblem(resumed, server, false),
  });
  await checkPartitions(viaRoot);
  if (server.slot?.isLost) await dropSlot(replication, slot);
  const created = needsSlot ? await createSlot(replication, slot) : null;
  const lsn = created?.lsn ?? server.slot!.confirmedLsn;
  const position = {
    ...(resumed !== null && resumed.lsn >= lsn ? resumed : { lsn, change: 0 }),
    system: server.system,
    timeline: server.timeline,
    incremental: (resumed ?? plan.position)?.incremental,
  };
  const publication = config["publication.name"];
  if (needsSnapshot) {
    await announceSnapshot(client, slot);
    await beginSnapshot(client, created?.snapshot ?? null);
    if (created === null) await plan.watch.cutSnapshot(client);
    await unlock();
    await replication.end();
    const readable: CaptureRules = {
      ...rules,
      isInSnapshot: (table) => rules.isInSnapshot(table) && !unreadable.has(table.oid),
    };
    const onEmpty = plan.watch.keeper.noteEmpty;
    const snapshot = readSnapshot(client, { rules: readable, context, publication, position, truncated, onEmpty });
    return { position, slot: own, snapshot };
  }
  const failoverProblem = config["slot.failover"] ? await enableFailover(client, replication, slot) : null;
  plan.watch.keeper.setServerProblems(failoverProblem === null ? [] : [failoverProblem]);
  const options = { slot, publication, from: position.lsn, onSilence: plan.onSilence };
  const stream = await ReplicationStream.open(replication, options);
  await unlock();
  // A replica's sink leaves a column as it is if an update lacks it.
  const changes = readsLargeValues(config) && mode !== "replica" ? new CompleteChanges(stream, client, rules) : stream;
  return { position, slot: own, stream, changes, catalog: new Catalog(client), client };
}
