/**
 * Runs each client over TLS and SCRAM. A program takes a `SecureRun` as JSON in its last argument. For each attempt it
 * produces one record, reads it in a group and commits, and prints `read VALUE` or `failed REASON`.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { nodeBinding } from "../native/node-binding.ts";
import { type Client, JAVA_FLAGS, javaProgram } from "./available.ts";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";

export interface SecureAttempt {
  readonly mechanism: "SCRAM-SHA-256" | "SCRAM-SHA-512";
  readonly password: string;
  /** Also the record's value. */
  readonly topic: string;
  readonly group: string;
  /** Subscribed too; its errors are printed as `skipped REASON`. Only for librdkafka in Python. */
  readonly otherTopic?: string;
}

export interface SecureRun {
  readonly servers: string;
  readonly caFile: string;
  readonly username: string;
  readonly attempts: readonly SecureAttempt[];
}

const HERE = import.meta.dirname;
const LIMITS = { timeout: 150_000, killSignal: "SIGKILL" } as const;
const exec = promisify(execFile);

/** Returns the printed lines. */
export async function runSecureClient(client: Client, run: SecureRun): Promise<string[]> {
  if (client.name === "kcat") {
    const lines: string[] = [];
    for (const attempt of run.attempts) lines.push(await runKcat(run, attempt));
    return lines;
  }
  const [program, ...args] = commandOf(client);
  const binding = client.name === "kafka-javascript" ? await nodeBinding() : null;
  const env = { ...process.env, ...(binding?.ok === true ? binding.env : {}) };
  const running = exec(program!, [...args, JSON.stringify(run)], { ...LIMITS, env });
  const lines: string[] = [];
  const isDone = () => lines.filter((line) => !line.startsWith("skipped")).length === run.attempts.length;
  // A client that failed to authenticate keeps reconnecting, and may not exit for a long time.
  createInterface({ input: running.child.stdout! }).on("line", (line) => {
    lines.push(line);
    if (isDone()) running.child.kill("SIGKILL");
  });
  await running.catch((error: unknown) => (isDone() ? null : Promise.reject(error as Error)));
  return lines;
}

function commandOf({ name, worker }: Client): readonly string[] {
  if (name === "librdkafka") return [worker![0]!, join(HERE, "secure_client.py")];
  if (name !== "java") return [process.execPath, join(HERE, "secure-node-agent.ts"), name];
  const program = javaProgram("SecureClient.java");
  if (!program.ok) throw new Error(program.reason);
  return ["java", ...JAVA_FLAGS, ...classPathFlags(program.classPath), "SecureClient"];
}

async function runKcat({ servers, caFile, username }: SecureRun, attempt: SecureAttempt): Promise<string> {
  const { mechanism, password, topic, group } = attempt;
  const settings = [
    "security.protocol=SASL_SSL",
    `ssl.ca.location=${caFile}`,
    `sasl.mechanism=${mechanism}`,
    `sasl.username=${username}`,
    `sasl.password=${password}`,
  ];
  const kcat = (...args: string[]) =>
    exec("kcat", ["-b", servers, ...settings.flatMap((setting) => ["-X", setting]), ...args], LIMITS);
  try {
    const producing = kcat("-P", "-t", topic);
    producing.child.stdin!.on("error", () => {}).end(`${topic}\n`);
    await producing;
    const { stdout } = await kcat("-G", group, "-X", "auto.offset.reset=earliest", "-c", "1", "-q", topic);
    return `read ${stdout.trim()}`;
  } catch (error) {
    return `failed ${(error as { stderr: string }).stderr.replaceAll("\n", " ")}`;
  }
}
