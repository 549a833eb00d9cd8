/** Connectors may share a publication, so its comment records which one reads which tables through which slot. */
import type { Client } from "pg";
import { quoted } from "./connection.ts";

/** What a connector has done. Unlike its offsets, this outlasts their reset. */
export interface ClaimHistory {
  readonly createdSlot?: true;
  /** The `topic.prefix` under which it has sent a complete snapshot or changes. */
  readonly sentTo?: string;
}

export interface Claim extends ClaimHistory {
  readonly slot: string;
  readonly connector: string;
  readonly tables: readonly number[];
  /** A connector has created the publication. Each claim repeats this, so that the last one to leave knows it. */
  readonly createdPublication?: true;
  /** The claim remains only to show that connectors manage the publication's tables. */
  readonly isDeleted?: true;
}

const COMMENT_PREFIX = "Read by Vitrine Connect: ";

/** null: the comment is a user's own. */
export function claimsOf(comment: string | null): readonly Claim[] | null {
  if (comment === null) return [];
  try {
    return comment.startsWith(`${COMMENT_PREFIX}[`)
      ? (JSON.parse(comment.slice(COMMENT_PREFIX.length)) as Claim[])
      : null;
  } catch {
    return null;
  }
}

/** `current`: the comment that the publication has. */
export async function storeClaims(
  client: Client,
  publication: string,
  claims: readonly Claim[],
  current: string | null,
): Promise<void> {
  const comment = COMMENT_PREFIX + JSON.stringify(claims.toSorted((a, b) => (a.slot < b.slot ? -1 : 1)));
  if (comment !== current)
    await client.query(`COMMENT ON PUBLICATION ${quoted(publication)} IS ${client.escapeLiteral(comment)}`);
}

async function allClaims(client: Client): Promise<Claim[]> {
  const { rows } = await client.query<{ comment: string | null }>(
    "SELECT obj_description(oid, 'pg_publication') AS comment FROM pg_publication",
  );
  return rows.flatMap(({ comment }) => claimsOf(comment) ?? []).filter(({ isDeleted }) => !isDeleted);
}

/** The claims of the connectors that have used this slot, as far as publications record it. */
export async function slotClaims(client: Client, slot: string): Promise<Claim[]> {
  return (await allClaims(client)).filter((claim) => claim.slot === slot);
}

/** Whether another slot may read the publication, whose claims are `others`, without having recorded its tables. */
export async function hasUnknownReader(client: Client, ownSlot: string, others: readonly Claim[]): Promise<boolean> {
  const { rows } = await client.query<{ name: string }>(
    `SELECT slot_name AS name FROM pg_replication_slots
      WHERE plugin = 'pgoutput' AND database = current_database() AND slot_name <> $1`,
    [ownSlot],
  );
  const known = new Set((await allClaims(client)).map(({ slot }) => slot));
  return rows.some(
    ({ name }) => !known.has(name) || others.some(({ slot, tables }) => slot === name && tables.length === 0),
  );
}
