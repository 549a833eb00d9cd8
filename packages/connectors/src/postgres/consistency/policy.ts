/** What the settings allow the task to do when copies differ from their table (CP14). */
import type { TableName } from "../database/pgoutput.ts";
import type { CaptureRules } from "../records/capture-rules.ts";
import { type PostgresSourceConfig, hasEarlierDefaults, isReplica } from "../settings.ts";
import type { Policy } from "./ledger.ts";

export function policyOf(config: PostgresSourceConfig, rules: CaptureRules): Policy {
  const { "snapshot.mode": mode, "skipped.operations": skipped, "snapshot.on.column.change": onChange } = config;
  const wantsRows = (table: TableName) => mode !== "no_data" && mode !== "never" && rules.isInSnapshot(table);
  const reportsRemovedRows = config["removed.rows.report.enabled"] && !skipped.includes("d");
  const sendsTruncates = !skipped.includes("t");
  const mayTruncate =
    sendsTruncates && reportsRemovedRows && onChange !== false && !isReplica(config) && !hasEarlierDefaults(config);
  return {
    rereads: onChange === true || mode === "always",
    refreshes: (name) => onChange === null && wantsRows(tableNamed(name)),
    // A statement of the user's own may not send back all the rows that a truncate removes.
    replaces: (name) => mayTruncate && wantsRows(tableNamed(name)) && !rules.snapshotSelect(tableNamed(name)),
    replacesCopies: isReplica(config),
    reportsRemovedRows,
    sendsTruncates,
    wantsRows,
    requestedIds: config["snapshot.repair.ids"].map(Number),
    dismissedIds: config["snapshot.repair.dismissed.ids"].map(Number),
  };
}

/** The table lists join the two parts again, so it does not matter to them which dot separates the parts. */
export function tableNamed(qualified: string): TableName {
  const dot = qualified.indexOf(".");
  return { oid: 0, schema: qualified.slice(0, dot), name: qualified.slice(dot + 1) };
}
