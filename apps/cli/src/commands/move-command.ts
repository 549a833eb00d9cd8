/** The `vitrine move` command: options, connections, signals, output and exit code. */
import { counted, errorMessageOf, VERSION } from "@vitrine/core";
import { type KafkaEngine, openKafkaEngine } from "@vitrine/kafka-client/network-engine";
import { parseServers } from "@vitrine/kafka-client/network-engine/client-properties";
import { readProperties } from "@vitrine/app-server/attached-specs";
import { commandFor, quoted } from "@vitrine/app-server/command-name";
import { KafkaCluster, moveAll, type Report, restoreTopics } from "@vitrine/operations/move";

export interface RawMoveOptions {
  readonly from?: string;
  readonly fromBackup?: string;
  readonly as?: string;
  readonly to: string;
  readonly fromConfig?: string;
  readonly toConfig?: string;
  readonly topic?: readonly string[];
  readonly replication?: string;
  readonly json?: boolean;
}

const SOFTWARE = { name: "vitrine-move", version: VERSION };
const EXIT_FAILED = 1;
const EXIT_BEHIND = 2;

export async function move(raw: RawMoveOptions): Promise<void> {
  const report: Report = (event, text, fields) =>
    void process.stdout.write(raw.json === true ? `${JSON.stringify({ event, ...fields })}\n` : `${text}\n`);
  const exit = (code: number, event: string, message: string, fields = {}) => {
    if (raw.json === true) report(event, "", { sentence: message, ...fields });
    else process.stderr.write(`vitrine: ${message}.\n`);
    process.exitCode = code;
  };
  // The first signal lets the move restore relaxed settings; a second one ends the process at once.
  const interruption = new AbortController();
  const { signal } = interruption;
  const interrupt = () => {
    process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
    interruption.abort(new Error("interrupted; run the same command again to continue"));
  };
  const engines: KafkaEngine[] = [];
  const connect = async (servers: string, config: string | undefined) => {
    engines.push(await openEngine(servers, config));
    return new KafkaCluster(engines.at(-1)!, signal);
  };
  try {
    if (raw.replication !== undefined && !/^[1-9]\d{0,2}$/.test(raw.replication))
      throw new Error(`--replication must be an integer from 1 to 999, not ${raw.replication}`);
    if (raw.fromBackup !== undefined && (raw.from ?? raw.fromConfig) !== undefined)
      throw new Error("--from-backup reads the backup's files; omit --from and --from-config");
    if (raw.fromBackup === undefined && raw.as !== undefined) throw new Error("--as needs --from-backup");
    const source = raw.from === undefined ? null : await connect(raw.from, raw.fromConfig);
    const target = await connect(raw.to, raw.toConfig);
    if (source?.id === target.id)
      throw new Error(
        `--from and --to are the same cluster, ${source.id}; if --from is a started backup, stop it, and run ` +
          `\`${restoreCommand(raw, "DIR", raw.topic ?? ["NAME"])}\` with its directory as DIR`,
      );
    process.on("SIGINT", interrupt).on("SIGTERM", interrupt);
    const replication = raw.replication === undefined ? null : Number(raw.replication);
    const options = { topics: raw.topic ?? [], replication, report, signal };
    const result = source === null ? restore(raw, target, options) : moveAll(source, target, options);
    const { topics, differences, behind } = await result;
    if (differences.length === 1) throw new Error(differences[0]);
    if (differences.length > 1)
      throw new Error(`the target differs from the source in ${differences.length} topics or groups, listed above`);
    if (behind.length > 0) {
      const fix = "stop the producers at the source, let its workers finish, and run the move again";
      exit(EXIT_BEHIND, "incomplete", `the target is behind the source in ${behind.join(", ")}; ${fix}`, { behind });
    } else if (source === null) report("done", restoredText(topics, raw.as !== undefined), { topics });
    else report("done", `Done: the target matches the source in ${counted(topics, "topic")}.`, { topics });
  } catch (error) {
    exit(EXIT_FAILED, "refused", errorMessageOf(error));
  } finally {
    for (const engine of engines) engine.close();
  }
}

async function restore(raw: RawMoveOptions, target: KafkaCluster, options: Parameters<typeof moveAll>[2]) {
  const { withBackup } = await import("@vitrine/app-server/open-backup");
  const dir = raw.fromBackup!;
  const warn = (sentence: string) => options.report("warning", sentence, { sentence });
  const renameCommand = (topic: string, newName: string) => `${restoreCommand(raw, dir, [topic])} --as ${newName}`;
  const result = await withBackup(dir, { warn, signal: options.signal }, (backup) =>
    restoreTopics(backup, target, { ...options, newName: raw.as ?? null, renameCommand }),
  );
  if (result.differences.some((text) => !text.startsWith("group ")))
    warn(
      "A topic that failed is incomplete at the target. Fix the cause and run the same command again, or delete it.",
    );
  else if (result.differences.length > 0)
    warn("To restore the offsets of a group that has members, stop its consumers and run the same command again.");
  return result;
}

function restoreCommand({ to, toConfig, replication }: RawMoveOptions, dir: string, topics: readonly string[]): string {
  const words = [
    `move --from-backup ${quoted(dir)} --to ${quoted(to)}`,
    ...(toConfig === undefined ? [] : [`--to-config ${quoted(toConfig)}`]),
    ...(replication === undefined ? [] : [`--replication ${replication}`]),
    ...topics.map((topic) => `--topic ${topic}`),
  ];
  return commandFor(words.join(" "), "data");
}

function restoredText(topics: number, isRenamed: boolean): string {
  const groups = isRenamed
    ? "No group has offsets under the new name."
    : "Consumer groups and queues resume where they were in the backup.";
  return `Done: restored ${counted(topics, "topic")}. Offsets start at 0 and have no gaps, so they may differ from the original's. ${groups}`;
}

export async function openEngine(servers: string, config?: string): Promise<KafkaEngine> {
  const bootstrap = parseServers(servers);
  if (bootstrap === null) throw new Error(`expected brokers as host:9092,host:9093, not ${servers}`);
  const properties = readProperties(config);
  if (!properties.ok) throw new Error(properties.message.replace(/\.$/, ""));
  return openKafkaEngine({ bootstrap, ...properties.value, software: SOFTWARE });
}
