/** `vitrine groups skip`. */
import type { SkipRecordBody, SkipRecordReply } from "@vitrine/api";
import { type ClusterApi, groupPath } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { type CommonOptions, print } from "./run-command.ts";

interface SkipOptions extends CommonOptions {
  readonly topic: string;
  readonly partition: number;
  readonly offset?: number;
  readonly from?: number;
  readonly removeMembers?: boolean;
  readonly dryRun?: boolean;
}

export async function skipRecord(api: ClusterApi, group: string, options: SkipOptions): Promise<void> {
  const { topic, partition, dryRun = false, removeMembers = false } = options;
  if (options.offset === undefined && !dryRun)
    throw new CommandError("Specify the record with --offset. --dry-run shows the group's next record.");
  const request = (terms: Partial<SkipRecordBody>, isDryRun: boolean) =>
    api.json<SkipRecordReply>("POST", `${groupPath(group)}/offsets/skip`, {
      json: { topic, partition, ...terms },
      query: { dry_run: isDryRun || undefined },
    });
  const from = options.from ?? (await request({}, true)).offset;
  const offset = options.offset ?? from;
  if (offset < from)
    throw new CommandError(`Offset ${offset} is before offset ${from}, the next record of group ${group}.`);
  // Only --from confirms that other records are skipped too.
  const isUnconfirmed = options.from === undefined && offset > from;
  const terms = { offset, ...(offset > from && { from }), remove_members: removeMembers };
  const reply = await request(terms, dryRun || isUnconfirmed);
  const what = `offset ${offset} of ${topic}-${partition}${othersText(from, reply)}`;
  if (dryRun) return print(options, { ...reply, from }, `Would skip ${what}.${confirmation(isUnconfirmed, from)}`);
  if (isUnconfirmed)
    throw new CommandError(`Nothing was skipped. This would skip ${what}.${confirmation(isUnconfirmed, from)}`);
  await print(options, { ...reply, from }, `Skipped ${what}. Group ${group} has ${stateText(reply)}.`);
}

function othersText(from: number, { offset, others }: SkipRecordReply): string {
  if (from === offset) return "";
  const records = others === 1 ? "record" : `${others ?? "uncounted"} records`;
  const range = from === offset - 1 ? `offset ${from}` : `offsets ${from} to ${offset - 1}`;
  return `, and the ${records} at ${range}, which may not have been processed`;
}

function confirmation(isUnconfirmed: boolean, from: number): string {
  return isUnconfirmed ? ` To confirm, add --from ${from}.` : "";
}

function stateText({ resumed, caught_up: isCaughtUp }: SkipRecordReply): string {
  if (resumed) return "resumed";
  return isCaughtUp ? "no more records to read there" : "not advanced since; check its consumer's log";
}
