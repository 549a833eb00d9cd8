/** Inspects, creates and drops the connector's replication slot. */
import { crc32 } from "node:zlib";
import type { Client } from "pg";
import { RetriableError } from "../../retriable-error.ts";
import { APPLICATION_NAME, codeOf, quoted } from "./connection.ts";
import { lsnNumber } from "./lsn.ts";
import type { ServerState } from "../position.ts";
import { slotClaims } from "./claims.ts";
import { branchPoints } from "./timeline.ts";
import { DEFAULT_SLOT } from "../settings.ts";

export interface SlotUser {
  readonly slot: string;
  readonly connector: string;
  /** It has no position, so nothing shows that an existing slot is its own. */
  readonly isNew: boolean;
}

interface SlotRow {
  readonly lsn: string | null;
  readonly plugin: string | null;
  readonly database: string | null;
  readonly is_here: string | null;
  readonly wal_status: string | null;
  readonly active_pid: string | null;
  readonly application_name: string | null;
}

const UNDEFINED_FILE = "58P01";
const DUPLICATE_OBJECT = "42710";

/** Identifies the connector in `pg_stat_replication`, within what PostgreSQL keeps of a name. */
export const replicationName = (connector: string): string =>
  `${APPLICATION_NAME} ${connector.replaceAll(/[^ -~]/g, "?")}`.slice(0, 63);

/** Until it is unlocked or `client` closes, no other connector prepares a slot of this name. */
export async function lockSlot(client: Client, slot: string): Promise<() => Promise<unknown>> {
  await client.query("SELECT pg_advisory_lock(hashtext('vitrine-connect slot'), hashtext($1))", [slot]);
  return () => client.query("SELECT pg_advisory_unlock_all()");
}

export async function findSlot(client: Client, slot: string): Promise<SlotRow | undefined> {
  const { rows } = await client.query<SlotRow>(
    `SELECT confirmed_flush_lsn AS lsn, plugin, database, database = current_database() AS is_here, wal_status,
            active_pid, application_name
       FROM pg_replication_slots LEFT JOIN pg_stat_activity ON pid = active_pid WHERE slot_name = $1`,
    [slot],
  );
  return rows[0];
}

/** Slot names apply to the whole database cluster, so this one depends on the database too. */
export function derivedSlot(connector: string, database: string): string {
  const readable = connector.toLowerCase().replaceAll(/\W/g, "_").slice(0, 40);
  return `vitrine_${readable}_${crc32(JSON.stringify([database, connector])).toString(16)}`;
}

const snapshotName = (slot: string) => `${APPLICATION_NAME} snapshot ${slot}`.slice(0, 63);

/** Shows that the slot is in use, although nothing reads it during the snapshot on this connection. */
export async function announceSnapshot(client: Client, slot: string): Promise<void> {
  await client.query("SELECT set_config('application_name', $1, false)", [snapshotName(slot)]);
}

/**
 * The slot of a connector that has none yet and names none: Debezium's default, so that it can take over from Debezium,
 * unless that is another connector's. It locks the default slot.
 */
export async function chooseSlot(client: Client, connector: string, database: string): Promise<string> {
  await lockSlot(client, DEFAULT_SLOT);
  const derived = derivedSlot(connector, database);
  if ((await findSlot(client, derived)) !== undefined) return derived;
  const [row, claims] = [await findSlot(client, DEFAULT_SLOT), await slotClaims(client, DEFAULT_SLOT)];
  if (row !== undefined && (row.plugin !== "pgoutput" || row.is_here !== "t")) return derived;
  if (claims.length > 0 && !claims.some((claim) => claim.connector === connector)) return derived;
  if (row === undefined || claims.length > 0) return DEFAULT_SLOT;
  const snapshots = "SELECT FROM pg_stat_activity WHERE application_name = $1";
  const isInSnapshot = (await client.query(snapshots, [snapshotName(DEFAULT_SLOT)])).rows.length > 0;
  const isRead = row.active_pid !== null && row.application_name !== replicationName(connector);
  return isInSnapshot || isRead ? derived : DEFAULT_SLOT;
}

/** Throws if the slot exists but is not this connector's to read (IO59). */
export async function inspectServer(client: Client, replication: Client, user: SlotUser): Promise<ServerState> {
  const slot = await findSlot(client, user.slot);
  if (slot !== undefined) await checkOwner(client, slot, user);
  const [identity] = (await replication.query<Record<"systemid" | "timeline" | "xlogpos", string>>("IDENTIFY_SYSTEM"))
    .rows;
  const timeline = Number(identity!.timeline);
  return {
    system: identity!.systemid,
    timeline,
    branchPoints: branchPoints(await historyOf(replication, timeline)),
    endLsn: lsnNumber(identity!.xlogpos),
    slot:
      slot === undefined ? null : { confirmedLsn: lsnNumber(slot.lsn ?? "0/0"), isLost: slot.wal_status === "lost" },
  };
}

/** The first timeline has no history file, and a restored server may lack its own. */
async function historyOf(replication: Client, timeline: number): Promise<string> {
  if (timeline === 1) return "";
  try {
    return (await replication.query<{ content: string }>(`TIMELINE_HISTORY ${timeline}`)).rows[0]!.content;
  } catch (error) {
    if (codeOf(error) !== UNDEFINED_FILE) throw error;
    return "";
  }
}

/** Makes standbys synchronize the slot. Returns why they cannot, with the fix, or null. */
export async function enableFailover(client: Client, replication: Client, slot: string): Promise<string | null> {
  const { rows } = await client.query<{ failover: string | null; is_standby: string }>(
    `SELECT to_jsonb(s) ->> 'failover' AS failover, pg_is_in_recovery() AS is_standby
       FROM pg_replication_slots s WHERE slot_name = $1`,
    [slot],
  );
  const { failover, is_standby: isStandby } = rows[0]!;
  if (failover === null || isStandby === "t")
    return (
      `the slot ${slot} is not synchronized to standbys, because slot.failover=true needs a primary with ` +
      `PostgreSQL 17 or newer; upgrade the server, or remove the setting`
    );
  if (failover !== "true") await replication.query(`ALTER_REPLICATION_SLOT ${quoted(slot)} (FAILOVER true)`);
  return null;
}

async function checkOwner(client: Client, row: SlotRow, { slot, connector, isNew }: SlotUser): Promise<void> {
  const taken = (reason: string) => `the replication slot ${slot} ${reason}; give this connector its own slot.name`;
  if (row.plugin !== "pgoutput") throw new Error(taken(`uses ${row.plugin ?? "physical replication"}, not pgoutput`));
  if (row.is_here !== "t") throw new Error(taken(`belongs to the database ${row.database}`));
  if (row.active_pid !== null) {
    const reader = row.application_name ?? APPLICATION_NAME;
    const message = taken(`is in use by process ${row.active_pid} (${reader})`);
    // PostgreSQL takes a while to notice that the previous task is gone.
    const mayBeOwn = !isNew || reader === APPLICATION_NAME || reader === replicationName(connector);
    throw mayBeOwn ? new RetriableError(message) : new Error(message);
  }
  if (!isNew || slot !== DEFAULT_SLOT) return;
  const users = (await slotClaims(client, slot)).map((claim) => claim.connector);
  if (users.length > 0 && !users.includes(connector))
    throw new Error(`${taken(`belongs to the connector ${users[0]}`)}, or drop the slot if that connector is gone`);
}

/** The exported snapshot is that of exactly `lsn`. It lasts until the next command on `replication`. */
export async function createSlot(replication: Client, slot: string): Promise<{ lsn: bigint; snapshot: string }> {
  const { rows } = await replication
    .query<{ consistent_point: string; snapshot_name: string }>(
      `CREATE_REPLICATION_SLOT ${quoted(slot)} LOGICAL pgoutput EXPORT_SNAPSHOT`,
    )
    .catch((error: Error) => {
      // The lock does not apply to a connector of another database.
      throw codeOf(error) === DUPLICATE_OBJECT ? new RetriableError(error.message, { cause: error }) : error;
    });
  return { lsn: lsnNumber(rows[0]!.consistent_point), snapshot: rows[0]!.snapshot_name };
}

export async function dropSlot(replication: Client, slot: string): Promise<void> {
  await replication.query(`DROP_REPLICATION_SLOT ${quoted(slot)}`);
}
