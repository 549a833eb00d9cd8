/** `kafka-consumer-groups`. Descriptions are in `describe-group.ts`, and offset changes in `group-offsets.ts`. */
import { compareText } from "@vitrine/core";
import { type Admin, KafkaError, type ListedGroup, pollUntil } from "@vitrine/kafka-client";
import { CommandError } from "@vitrine/app-server/command-error";
import { parseChoice } from "./arguments.ts";
import { type Column, tableLines } from "./columns.ts";
import { CONNECTION_OPTIONS } from "./connection.ts";
import { describeGroup } from "./describe-group.ts";
import { deleteGroupOffsets, RESET_OPTIONS, resetGroupOffsets } from "./group-offsets.ts";
import type { Tool, ToolContext } from "./tool.ts";

const ACTIONS = ["list", "describe", "delete", "reset-offsets", "delete-offsets"] as const;
const STATES = ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"];
const TYPES = ["Classic", "Consumer"];
/** How long a listing waits for coordinators that are loading. */
const LIST_TIMEOUT_MS = 30_000;
/** Kafka's tool exits with 0 after these, and init jobs that run repeatedly depend on that. */
const TOLERATED_ERRORS = new Set([
  "GROUP_ID_NOT_FOUND",
  "NON_EMPTY_GROUP",
  "UNKNOWN_TOPIC_OR_PARTITION",
  "GROUP_SUBSCRIBED_TO_TOPIC",
]);

const isTolerated = (error: unknown): error is KafkaError =>
  error instanceof KafkaError && TOLERATED_ERRORS.has(error.failure.error);

export const consumerGroupsTool: Tool = {
  options: [
    ...CONNECTION_OPTIONS,
    ...ACTIONS,
    "group ID",
    "all-groups",
    "offsets",
    "members",
    "state [STATE,...]",
    "type [TYPE,...]",
    "topic NAME[:PARTITION,...]",
    ...RESET_OPTIONS,
    "timeout MS",
  ],
  async run(context) {
    const { args, connect, print } = context;
    const action = args.exactlyOne(...ACTIONS);
    args.onlyWith(["reset-offsets", "delete-offsets"], ["topic"]);
    // Kafka's tool would ignore --dry-run and delete.
    args.onlyWith(["reset-offsets", "list", "describe"], ["dry-run", "state", "type"]);
    if (action !== "list") args.exactlyOne("group", "all-groups");
    const admin = await connect({ timeoutMs: args.integer("timeout", 0) });
    if (action === "list") return list(context, admin);
    const named = args.has("group") ? args.all("group") : (await listGroups(admin)).map(({ group }) => group);
    const groups = [...new Set(named)].toSorted(compareText);
    if (action === "delete") return print(await deleteGroups(admin, groups));
    const apply = { describe: describeGroup, "reset-offsets": resetGroupOffsets, "delete-offsets": deleteGroupOffsets };
    for (const group of groups) {
      try {
        await print(await apply[action](context, admin, group));
      } catch (error) {
        if (!isTolerated(error)) throw error;
        await print(["", `Error: Executing consumer group command failed due to ${error.message}`]);
      }
    }
  },
};

async function listGroups(admin: Admin): Promise<ListedGroup[]> {
  let missing: readonly number[] = [];
  const attempt = async () => {
    const { groups, unavailable } = await admin.listGroups();
    missing = unavailable;
    return unavailable.length === 0 ? groups : null;
  };
  const groups = await pollUntil(attempt, { timeoutMs: LIST_TIMEOUT_MS });
  if (groups === null) throw new CommandError(`Cannot list the groups of broker ${missing.join(", ")}; retry later.`);
  return groups
    .filter(({ protocolType }) => protocolType === "consumer" || protocolType === "")
    .toSorted((a, b) => compareText(a.group, b.group));
}

async function list({ args, print }: ToolContext, admin: Admin): Promise<void> {
  const fields = (["type", "state"] as const).filter((field) => args.has(field));
  let groups = (await listGroups(admin)).map((row) => ({
    ...row,
    type: row.type.replace(/^./, (first) => first.toUpperCase()),
  }));
  if (fields.length === 0) return print(groups.map(({ group }) => group));
  for (const field of fields) {
    const typed = args.required(field).split(",").filter(Boolean);
    const wanted = typed.map((text) => parseChoice(`--${field}`, text, field === "type" ? TYPES : STATES));
    if (wanted.length > 0) groups = groups.filter((row) => wanted.includes(row[field]));
  }
  const width = groups.reduce((max, { group }) => Math.max(max, group.length), 15) + 10;
  await print(
    tableLines(
      [["GROUP", width], ...fields.map((field): Column => [field.toUpperCase(), 20])],
      groups.map((row) => [row.group, ...fields.map((field) => row[field])]),
    ),
  );
}

async function deleteGroups(admin: Admin, groups: readonly string[]): Promise<string[]> {
  const deleted: string[] = [];
  const failed: string[] = [];
  for (const group of groups) {
    const reason = await admin.deleteGroup(group).then(
      (existed) => (existed ? null : "The group id does not exist."),
      (error: unknown) => (isTolerated(error) ? "The group is not empty." : Promise.reject(error as Error)),
    );
    if (reason === null) deleted.push(`'${group}'`);
    else failed.push(`* Group '${group}' could not be deleted due to: ${reason}`);
  }
  if (failed.length === 0) return [`Deletion of requested consumer groups (${deleted.join(", ")}) was successful.`];
  const others =
    deleted.length > 0 ? ["", `These consumer groups were deleted successfully: ${deleted.join(", ")}`] : [];
  return ["", "Error: Deletion of some consumer groups failed:", ...failed, ...others];
}
