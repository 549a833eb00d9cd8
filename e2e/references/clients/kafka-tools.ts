/** Runs Apache Kafka's command line tools by script name. Most share one long-lived JVM (KafkaTools.java). */
import { spawn, type ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { JAVA_FLAGS } from "./available.ts";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";

const TOOLS = {
  "kafka-topics": "org.apache.kafka.tools.TopicCommand",
  "kafka-console-producer": "org.apache.kafka.tools.ConsoleProducer",
  "kafka-console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
  "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
  "kafka-configs": "org.apache.kafka.tools.ConfigCommand",
  "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
  "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
  "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
  "kafka-metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
  "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
  "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
  "kafka-acls": "org.apache.kafka.tools.AclCommand",
  "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
  "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
  "kafka-client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
  "kafka-features": "org.apache.kafka.tools.FeatureCommand",
  "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
  "kafka-producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
  // Has no script: Kafka's own system tests run it.
  "transactional-message-copier": "org.apache.kafka.tools.TransactionalMessageCopier",
  "kafka-verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
  "kafka-verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",
  "kafka-groups": "org.apache.kafka.tools.GroupsCommand",
  "kafka-share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
  "kafka-console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
  "kafka-share-consumer-perf-test": "org.apache.kafka.tools.ShareConsumerPerformance",
  "kafka-verifiable-share-consumer": "org.apache.kafka.tools.VerifiableShareConsumer",
} as const;

type ToolName = keyof typeof TOOLS;

/** These tools use shutdown hooks, so each needs its own JVM. */
const ALONE: readonly ToolName[] = ["kafka-verifiable-producer", "kafka-verifiable-consumer"];

const LONGEST_RUN_MS = 60_000;

interface Outcome {
  readonly exitCode: number;
  readonly output: string;
  readonly errors: string;
}

type Reply = Outcome & { readonly id: number };

export class KafkaTools {
  readonly #classPath: string;
  readonly #child: ChildProcess;
  readonly #bootstrapServers: string;
  readonly #waiting = new Map<number, { resolve: (reply: Reply) => void; reject: (error: Error) => void }>();
  #stderr = "";
  #nextId = 1;

  constructor(classPath: string, bootstrapServers: string) {
    this.#classPath = classPath;
    this.#bootstrapServers = bootstrapServers;
    this.#child = spawn("java", [...JAVA_FLAGS, ...classPathFlags(classPath), "KafkaTools"], {
      stdio: ["pipe", "pipe", "pipe"],
    });
    this.#child.stderr!.on("data", (chunk: Buffer) => (this.#stderr += chunk.toString()));
    this.#child.stdin!.on("error", () => {});
    createInterface({ input: this.#child.stdout! }).on("line", (line) => {
      const reply = JSON.parse(line) as Reply;
      this.#waiting.get(reply.id)?.resolve(reply);
      this.#waiting.delete(reply.id);
    });
    this.#child.once("exit", (code, signal) => {
      for (const { reject } of this.#waiting.values())
        reject(new Error(`the tools' JVM ended (${signal ?? code}): ${this.#stderr}`));
    });
  }

  /** Returns the tool's output. Throws if it fails. */
  async run(tool: ToolName, args: readonly string[], input = ""): Promise<string> {
    const reply = await this.outcomeOf(tool, args, input);
    if (reply.exitCode !== 0)
      throw new Error(`${tool} ${args.join(" ")} ended with ${reply.exitCode}:\n${reply.output}\n${reply.errors}`);
    return reply.output;
  }

  /** Returns the output of a tool that is expected to fail. Throws if it succeeds. */
  async runFailing(tool: ToolName, args: readonly string[]): Promise<string> {
    const reply = await this.outcomeOf(tool, args, "");
    if (reply.exitCode === 0) throw new Error(`${tool} ${args.join(" ")} unexpectedly succeeded:\n${reply.output}`);
    return reply.output + reply.errors;
  }

  stop(): void {
    this.#child.kill("SIGKILL");
  }

  /** Runs a tool that may succeed or fail. */
  outcomeOf(tool: ToolName, args: readonly string[], input: string): Promise<Outcome> {
    const option = tool === "transactional-message-copier" ? "--broker-list" : "--bootstrap-server";
    const servers = [option, this.#bootstrapServers];
    // kafka-cluster accepts the servers only after its subcommand.
    const withServers = tool === "kafka-cluster" ? [...args, ...servers] : [...servers, ...args];
    if (ALONE.includes(tool)) return runAlone(this.#classPath, tool, withServers);
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      this.#child.stdin!.write(`${JSON.stringify({ id, tool: TOOLS[tool], args: withServers, input })}\n`);
    });
  }
}

async function runAlone(classPath: string, tool: ToolName, args: readonly string[]): Promise<Outcome> {
  const child = spawn("java", [...JAVA_FLAGS, ...classPathFlags(classPath), TOOLS[tool], ...args], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  let [output, errors] = ["", ""];
  child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on("data", (chunk: Buffer) => (errors += chunk.toString()));
  const timer = setTimeout(() => child.kill("SIGKILL"), LONGEST_RUN_MS);
  const exitCode = await new Promise<number>((resolve) => child.once("close", (code) => resolve(code ?? 1)));
  clearTimeout(timer);
  return { exitCode, output, errors };
}

interface Partition {
  readonly topic: string;
  readonly partition: number;
}

/** One line of kafka-verifiable-consumer's JSON output. */
type ConsumerEvent =
  | { readonly name: "startup_complete" | "shutdown_complete" | "offsets_committed" }
  | { readonly name: "partitions_assigned" | "partitions_revoked"; readonly partitions: readonly Partition[] }
  | {
      readonly name: "records_consumed";
      readonly partitions: readonly (Partition & { readonly minOffset: number; readonly maxOffset: number })[];
    };

/** A kafka-verifiable-consumer in its own process, so that it can be killed. */
export class VerifiableConsumer {
  readonly events: ConsumerEvent[] = [];
  readonly #child: ChildProcess;

  constructor(classPath: string, bootstrapServers: string, args: readonly string[]) {
    const flags = [...JAVA_FLAGS, ...classPathFlags(classPath), TOOLS["kafka-verifiable-consumer"]];
    this.#child = spawn("java", [...flags, "--bootstrap-server", bootstrapServers, ...args], {
      stdio: ["ignore", "pipe", "ignore"],
    });
    createInterface({ input: this.#child.stdout! }).on("line", (line) => {
      if (line.startsWith("{")) this.events.push(JSON.parse(line) as ConsumerEvent);
    });
  }

  /** The current assignment, computed from the incremental assign and revoke events. */
  get assigned(): readonly number[] {
    const owned = new Set<number>();
    for (const event of this.events) {
      if (event.name === "partitions_assigned") for (const { partition } of event.partitions) owned.add(partition);
      if (event.name === "partitions_revoked") for (const { partition } of event.partitions) owned.delete(partition);
    }
    return [...owned].toSorted((a, b) => a - b);
  }

  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = new Promise<void>((resolve) => this.#child.once("exit", () => resolve()));
    this.#child.kill("SIGKILL");
    await exited;
  }
}
