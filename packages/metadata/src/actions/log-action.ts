/**
 * Adds a command's changes to the audit log within the same decision, so that the change and its entry commit together.
 */
import type { ActionType } from "@vitrine/core";
import type { Draft } from "../control/draft.ts";
import type { Asked, Command, CommandType } from "../controller-types.ts";
import type { MetadataImage } from "../image/image.ts";
import { actionRecord } from "./action-record.ts";
import { changesOf } from "./action-changes.ts";

/** Changes kept of one action; the others are counted. */
const CHANGES_MAX = 100;

/** Commands that people give. */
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

/** `before`: the image without the decision. What changed nothing, because it was refused or so already, is no action. */
export function logAction(draft: Draft, before: MetadataImage, command: Command, asked: Asked): void {
  const type = actionTypeOf(command);
  if (type === undefined) return;
  const changes = command.type === "noteAction" ? command.changes : changesOf(before, draft.records);
  if (changes.length === 0) return;
  const kept = changes.slice(0, CHANGES_MAX);
  const more = changes.length - kept.length;
  draft.add([actionRecord({ id: draft.endOffset, timeMs: asked.timeMs, type, by: asked.by, changes: kept, more })]);
}

function actionTypeOf(command: Command): ActionType | undefined {
  if (command.type === "noteAction") return command.action;
  return command.type === "alterUser" && command.change.kind === "transfer"
    ? "alter-configs"
    : ACTIONS.get(command.type);
}
