/**
 * Adds a command's changes to the audit log within the same decision, so that the change and its entry commit together.
 */
import type { ActionType } from "@vitrine/core";
import type { Draft } from "../control/draft.ts";
import type { AuditContext, Command, CommandType } from "../controller-types.ts";
import type { MetadataImage } from "../image/image.ts";
import { actionRecord } from "./action-record.ts";
import { changesOf } from "./action-changes.ts";

/** Maximum changes stored per entry. The rest are only counted. */
const CHANGES_MAX = 100;

/** The user commands that are audited. */
const ACTIONS: ReadonlyMap<CommandType, ActionType> = new Map<CommandType, ActionType>([
  ["createTopics", "create-topics"],
  ["deleteTopics", "delete-topics"],
  ["createPartitions", "create-partitions"],
  ["alterConfigs", "alter-configs"],
  ["incrementalAlterConfigs", "alter-configs"],
  ["alterPartitionReassignments", "alter-partition-reassignments"],
  ["electLeaders", "elect-leaders"],
  ["alterClientQuotas", "alter-client-quotas"],
  ["alterUserScramCredentials", "alter-user-scram-credentials"],
  ["alterUser", "alter-user-scram-credentials"],
  ["createAcls", "create-acls"],
  ["deleteAcls", "delete-acls"],
  ["alterApiToken", "alter-api-tokens"],
  ["updateFeatures", "update-features"],
  ["unregisterBroker", "unregister-broker"],
]);

/** `before` is the image without the decision. A command that was rejected or changed nothing is not logged. */
export function logAction(draft: Draft, before: MetadataImage, command: Command, audit: AuditContext): void {
  const type = actionTypeOf(command);
  if (type === undefined) return;
  const changes = command.type === "noteAction" ? command.changes : changesOf(before, draft.records);
  if (changes.length === 0) return;
  const stored = changes.slice(0, CHANGES_MAX);
  const more = changes.length - stored.length;
  draft.add([actionRecord({ id: draft.endOffset, timeMs: audit.timeMs, type, by: audit.by, changes: stored, more })]);
}

function actionTypeOf(command: Command): ActionType | undefined {
  if (command.type === "noteAction") return command.action;
  return command.type === "alterUser" && command.change.kind === "transfer"
    ? "alter-configs"
    : ACTIONS.get(command.type);
}
