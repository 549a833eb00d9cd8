/** Removes the slot and the publication that a deleted connector has created (IO59a). */
import { setTimeout as sleep } from "node:timers/promises";
import type { CleanUpContext, SourceOffset } from "@vitrine/connect/plugin";
import type { Client } from "pg";
import { slotClaims } from "./database/claims.ts";
import { Connections, codeOf } from "./database/connection.ts";
import { lsnNumber } from "./database/lsn.ts";
import { releasePublication } from "./database/publication.ts";
import { derivedSlot, findSlot, lockSlot } from "./database/slot.ts";
import { positionOf, slotFields, slotOf } from "./position.ts";
import { DEFAULT_SLOT, type PostgresSourceConfig, topicPrefix } from "./settings.ts";

const OBJECT_IN_USE = "55006";
/** PostgreSQL takes a moment to notice that the task is gone. */
const DROP_ATTEMPTS_MAX = 100;
const DROP_RETRY_MS = 100;

export async function cleanUp(config: PostgresSourceConfig, context: CleanUpContext): Promise<SourceOffset[]> {
  const sourcePartition = { server: topicPrefix(config) };
  const [offset = null] = await context.offsets([sourcePartition]);
  const slot = slotOf(offset);
  const connections = new Connections(config);
  try {
    if (offset === null) await removeClaimed(connections, config, context.connector);
    if (offset === null || slot?.state !== "created") return [];
    await remove(await connections.open(), config, context.connector, slot.name, positionOf(offset).lsn);
    return [{ sourcePartition, sourceOffset: { ...offset, ...slotFields({ ...slot, state: "dropped" }) } }];
  } catch (error) {
    const reason = (error as Error).message || codeOf(error);
    const fix = slot ? "; try again, or stop the connector, reset its offsets, and drop the slot yourself" : "";
    throw new Error(`cannot drop the replication slot ${slot?.name ?? "of the connector"}: ${reason}${fix}`, {
      cause: error,
    });
  } finally {
    await connections.close();
  }
}

/** Without an offset, the connector has probably never reached the database, so that is not required. */
async function removeClaimed(connections: Connections, config: PostgresSourceConfig, connector: string): Promise<void> {
  if (config["snapshot.mode"] === "initial_only") return;
  const client = await connections.open().catch(() => null);
  if (client === null) return;
  const named = config["slot.name"];
  for (const slot of named === null ? [DEFAULT_SLOT, derivedSlot(connector, config["database.dbname"])] : [named]) {
    const isCreated = (await slotClaims(client, slot)).some((one) => one.connector === connector && one.createdSlot);
    if (isCreated) await remove(client, config, connector, slot, null);
  }
}

/** `storedLsn`: the connector's position. Only a stored position is confirmed, so a slot beyond it is a new one. */
async function remove(
  client: Client,
  config: PostgresSourceConfig,
  connector: string,
  slot: string,
  storedLsn: bigint | null,
): Promise<void> {
  await lockSlot(client, slot);
  const [row, claims] = [await findSlot(client, slot), await slotClaims(client, slot)];
  const isTakenOver = claims.length > 0 && !claims.some((claim) => claim.connector === connector);
  const isReplaced = storedLsn !== null && lsnNumber(row?.lsn ?? "0/0") > storedLsn;
  if (row?.is_here === "t" && !isTakenOver && !isReplaced) await dropOnceFree(client, slot);
  if (!isReplaced) await releasePublication(client, config["publication.name"], slot, connector);
}

async function dropOnceFree(client: Client, slot: string): Promise<void> {
  for (let attempt = 1; ; attempt += 1)
    try {
      await client.query("SELECT pg_drop_replication_slot($1)", [slot]);
      return;
    } catch (error) {
      if (codeOf(error) !== OBJECT_IN_USE || attempt === DROP_ATTEMPTS_MAX) throw error;
      await sleep(DROP_RETRY_MS);
    }
}
