/**
 * Lists the clients that can run on this machine, and why the others cannot. Dependencies are downloaded from package
 * registries into the user cache.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { nodeBinding } from "../native/node-binding.ts";
import {
  classPathFlags,
  debeziumJars,
  kafkaJars,
  KAFKA_VERSION,
  JDK_TOOL_FLAGS,
  SHORT_LIVED_JVM_FLAGS,
  springJars,
  streamsJars,
} from "../../fixtures/kafka/kafka-jars.ts";
import { ROOT } from "../../tools/run-command.ts";
import { AgentProcess, type ClientAgent, type Codec, CODECS } from "./agent.ts";
import { Kcat } from "./kcat.ts";
import { findPython } from "./python.ts";
import { GO_BUILD_ENV } from "../../fixtures/system/go-env.ts";
import { toolchainProblem, versionOutput } from "../../fixtures/system/toolchains.ts";
import { cachedDirectory } from "../../tools/runner/user-cache.ts";

export type ClientName = "kafkajs" | "platformatic" | "kafka-javascript" | "librdkafka" | "java" | "kcat" | "franz-go";

export interface Client {
  readonly name: ClientName;
  /** The name on the compatibility page. */
  readonly label: string;
  readonly version: string;
  readonly codecs: readonly Codec[];
  /** Whether a software name and version, or a client id, identifies this client. */
  isNamed(name: string): boolean;
  /** Starts a new agent process, or returns a wrapper for a command-line client. */
  start(bootstrapServers: string): ClientAgent;
  /** The command of its exactly-once worker. Clients without one are excluded from those tests. */
  readonly worker?: readonly string[];
}

interface MissingClient {
  readonly name: ClientName;
  readonly reason: string;
}

type Found = Client | MissingClient;

const HERE = import.meta.dirname;
const NODE = process.execPath;

function npmClient(name: ClientName, packageName: string, env: NodeJS.ProcessEnv = {}): Client {
  const manifest = JSON.parse(readFileSync(join(ROOT, "e2e/node_modules", packageName, "package.json"), "utf8")) as {
    version: string;
  };
  return {
    name,
    label: packageName,
    version: manifest.version,
    // Built without libzstd's headers, librdkafka has no zstd.
    codecs: name === "kafka-javascript" ? CODECS.filter((codec) => codec !== "zstd") : CODECS,
    // Matches the client id or the software name.
    isNamed: (client) => client.replace("confluent-", "").startsWith(name),
    start: (servers) => new AgentProcess(packageName, NODE, [join(HERE, `${name}-agent.ts`), servers], env),
    ...(name === "kafkajs" && { worker: [NODE, join(HERE, "kafkajs-worker-agent.ts")] }),
  };
}

/** librdkafka's Node binding. */
async function kafkaJavascript(): Promise<Found> {
  const binding = await nodeBinding();
  if (!binding.ok) return { name: "kafka-javascript", reason: binding.reason };
  return npmClient("kafka-javascript", "@confluentinc/kafka-javascript", binding.env);
}

/** librdkafka comes inside the wheel of the Python package confluent-kafka, so that nothing has to be compiled. */
function librdkafka(): Found {
  const name = "librdkafka";
  const found = findPython();
  if (!found.ok) return { name, reason: found.reason };
  const python = found.program;
  const printVersion = ["-c", "import confluent_kafka; print(confluent_kafka.libversion()[0])"];
  return {
    name,
    label: "librdkafka",
    version: execFileSync(python, printVersion, { encoding: "utf8" }).trim(),
    codecs: CODECS,
    isNamed: (client) => client.startsWith("confluent-kafka-python "),
    start: (servers) => new AgentProcess("librdkafka", python, [join(HERE, "librdkafka_agent.py"), servers]),
    worker: [python, join(HERE, "transform_worker.py")],
  };
}

/** A small heap and no optimizing compiler, because these JVMs run for seconds. */
export const JAVA_FLAGS: readonly string[] = [
  "-Xmx256m",
  ...SHORT_LIVED_JVM_FLAGS,
  "-Xshare:auto",
  // Forces UTF-8 in any locale.
  "-Dstdout.encoding=UTF-8",
  "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
];

/** Programs in other directories get Kafka's jars. */
const JARS_BY_DIRECTORY = new Map([
  ["debezium", debeziumJars],
  ["spring", springJars],
  ["streams", streamsJars],
]);

/** The class path with this Java program compiled into it. */
export function javaProgram(source: string): { ok: true; classPath: string } | { ok: false; reason: string } {
  const jars = (JARS_BY_DIRECTORY.get(dirname(source)) ?? kafkaJars)();
  if (!jars.ok) return jars;
  // Starting the compiler costs more than compiling, so all programs of a directory are compiled together.
  const directory = dirname(join(HERE, source));
  const files = readdirSync(directory)
    .filter((name) => name.endsWith(".java"))
    .map((name) => join(directory, name));
  const inputs = [versionOutput("Java"), jars.classPath, ...files.map((file) => readFileSync(file, "utf8"))];
  const classes = cachedDirectory("java-classes", inputs, (dir) => {
    const flags = [...JDK_TOOL_FLAGS, "-nowarn"];
    const built = spawnSync("javac", [...flags, "-cp", jars.classPath, "-d", dir, ...files], { encoding: "utf8" });
    if (built.error) return "a Java runtime is installed, but the Java compiler (javac) is not";
    if (built.status !== 0) throw new Error(`the Java programs in ${directory} do not compile:\n${built.stderr}`);
    return null;
  });
  return classes.ok ? { ok: true, classPath: `${jars.classPath}:${classes.dir}` } : classes;
}

export function javaClient(): Found {
  const program = javaProgram("KafkaAgent.java");
  const worker = javaProgram("TransformWorker.java");
  if (!program.ok) return { name: "java", reason: program.reason };
  const args = [...JAVA_FLAGS, ...classPathFlags(program.classPath), "KafkaAgent"];
  return {
    name: "java",
    label: "Java client",
    version: KAFKA_VERSION,
    codecs: CODECS,
    isNamed: (client) => client === `apache-kafka-java ${KAFKA_VERSION}`,
    start: (servers) => new AgentProcess("the Java client", "java", [...args, servers]),
    ...(worker.ok && { worker: ["java", ...JAVA_FLAGS, ...classPathFlags(worker.classPath), "TransformWorker"] }),
  };
}

function kcat(): Found {
  const probe = spawnSync("kcat", ["-V"], { encoding: "utf8" });
  const version = /librdkafka (\d+(?:\.\d+)+)/.exec(probe.stdout ?? "")?.[1];
  if (version === undefined) return { name: "kcat", reason: "kcat is not installed" };
  return {
    name: "kcat",
    label: "kcat",
    version,
    codecs: CODECS,
    isNamed: (client) => client === `librdkafka ${version}`,
    start: (servers) => new Kcat(servers),
  };
}

export function franzGoProgram(): { ok: true; program: string } | { ok: false; reason: string } {
  const name = "franz-go";
  const cwd = join(HERE, name);
  const sources = readdirSync(cwd).map((file) => readFileSync(join(cwd, file), "utf8"));
  const agent = cachedDirectory(name, sources, (dir) => {
    const problem = toolchainProblem("Go");
    if (problem !== null) return problem;
    const fetched = spawnSync("go", ["mod", "download"], { cwd, encoding: "utf8" });
    if (fetched.status !== 0) return `franz-go cannot be fetched: ${fetched.stderr.trim()}`;
    const env = { ...process.env, ...GO_BUILD_ENV };
    execFileSync("go", ["build", "-buildvcs=false", "-o", join(dir, "agent")], { cwd, env });
    return null;
  });
  return agent.ok ? { ok: true, program: join(agent.dir, "agent") } : agent;
}

/** Not part of `findClients`, because its agent only consumes in share groups. */
export function franzGo(): Found {
  const name = "franz-go";
  const agent = franzGoProgram();
  if (!agent.ok) return { name, reason: agent.reason };
  return {
    name,
    label: name,
    version: /franz-go v(\S+)/.exec(readFileSync(join(HERE, name, "go.mod"), "utf8"))![1]!,
    codecs: CODECS,
    isNamed: (client) => client.startsWith("kgo"),
    start: (servers) => new AgentProcess(name, agent.program, [servers]),
  };
}

/** The clients that can run here, and the reason for each that cannot. */
export async function findClients(): Promise<{ clients: readonly Client[]; missing: readonly MissingClient[] }> {
  const found: readonly Found[] = [
    npmClient("kafkajs", "kafkajs"),
    npmClient("platformatic", "@platformatic/kafka"),
    await kafkaJavascript(),
    librdkafka(),
    javaClient(),
    kcat(),
  ];
  return {
    clients: found.filter((item): item is Client => !("reason" in item)),
    missing: found.filter((item) => "reason" in item),
  };
}
