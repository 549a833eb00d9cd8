/**
 * A small service in each client library, with default settings: `PROGRAM BOOTSTRAP_SERVERS NAME`. It consumes the
 * topic `in` in the group NAME, and writes `NAME VALUE` to the topic `out`. It prints `read VALUE`, and `failed REASON`
 * for an error that reaches the application.
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";
import { launchChromium } from "../../tools/chromium.ts";
import { franzGoProgram, JAVA_FLAGS, javaProgram } from "./available.ts";
import { findPython } from "./python.ts";

const HERE = import.meta.dirname;
const LOG_CHARS_MAX = 1_500;

type Command = readonly string[] | { readonly reason: string };

class ServiceOutput {
  readonly read: string[] = [];
  readonly failures = new Set<string>();
  /** The end of everything that it printed. */
  log = "";

  take(line: string): void {
    if (line.startsWith("read ")) this.read.push(line.slice("read ".length));
    else if (line.startsWith("failed ")) this.failures.add(line);
    this.log = `${this.log}${line}\n`.slice(-LOG_CHARS_MAX);
  }
}

export interface Service extends AsyncDisposable {
  readonly name: string;
  readonly output: ServiceOutput;
  /** Absent for the page. */
  readonly signal?: (signal: NodeJS.Signals) => void;
}

function java(source: string, ...args: string[]): Command {
  const found = javaProgram(source);
  return found.ok ? ["java", ...JAVA_FLAGS, ...classPathFlags(found.classPath), ...args] : found;
}

function python(variant: string, requirements?: string): Command {
  const found = findPython(requirements);
  return found.ok ? [found.program, join(HERE, "forwarding_service.py"), variant] : found;
}

/** Each service's command, or why it cannot run here. */
export function serviceCommands(): Readonly<Record<string, Command>> {
  const go = franzGoProgram();
  return {
    java: java("ForwardingService.java", "ForwardingService", "classic"),
    "java-new-protocol": java("ForwardingService.java", "ForwardingService", "consumer"),
    spring: java("spring/SpringService.java", "forwarding.SpringService"),
    librdkafka: python("classic"),
    "librdkafka-new-protocol": python("consumer"),
    aiokafka: python("aiokafka", join(HERE, "aiokafka-requirements.txt")),
    kafkajs: [process.execPath, join(HERE, "forwarding-agent.ts"), "kafkajs"],
    platformatic: [process.execPath, join(HERE, "forwarding-agent.ts"), "platformatic"],
    "franz-go": go.ok ? [go.program] : go,
  };
}

export function startService(name: string, [program, ...args]: readonly string[], servers: string): Service {
  const output = new ServiceOutput();
  const child = spawn(program!, [...args, servers, name]);
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on("line", (line) => output.take(line));
  child.on("error", (error) => output.take(`failed ${error.message}`));
  child.on("exit", (code) => output.take(`failed with exit code ${code}`));
  const signal = (sent: NodeJS.Signals) => void child.kill(sent);
  return { name, output, signal, [Symbol.asyncDispose]: async () => signal("SIGKILL") };
}

/** The same service as a page with the browser client, without a group. */
export async function startPage(gateway: string): Promise<Service> {
  const output = new ServiceOutput();
  const browser = await launchChromium();
  const page = await browser.newPage();
  page.on("console", (message) => output.take(message.text()));
  await page.goto(new URL("/client.js", gateway).href);
  await page.evaluate(`import("/client.js").then(({ connect }) => {
    const cluster = connect();
    const onError = (problem) => console.log("failed " + problem.detail);
    cluster.subscribe("in", (records) => {
      for (const { value } of records) {
        console.log("read " + value);
        fetch("/topics/out/values", { method: "POST", body: "page " + value });
      }
    }, { onError, onGap: ({ reason }) => reason === "topic_recreated" || console.log("failed at a gap: " + reason) });
  })`);
  return { name: "page", output, [Symbol.asyncDispose]: () => browser.close() };
}
