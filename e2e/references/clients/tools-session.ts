import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KafkaTools } from "./kafka-tools.ts";
import { ClientHarness } from "./client-harness.ts";

/** A cluster, Apache Kafka's tools configured for it, and a directory for their input files. */
export class ToolsSession {
  readonly harness: ClientHarness;
  readonly tools: KafkaTools;
  readonly #folder = mkdtempSync(join(tmpdir(), "vitrine-tools-"));

  private constructor(harness: ClientHarness, classPath: string) {
    this.harness = harness;
    this.tools = new KafkaTools(classPath, harness.target.bootstrapServers);
  }

  /** `testFile` selects the section of sent-requests.json to compare with. */
  static async start(testFile: string, classPath: string): Promise<ToolsSession> {
    return new ToolsSession(await ClientHarness.start(testFile), classPath);
  }

  /** Writes a string, or another value as JSON, to a file. Returns its path. */
  file(name: string, content: unknown): string {
    const path = join(this.#folder, name);
    writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
    return path;
  }

  async stop(): Promise<void> {
    this.tools.stop();
    await this.harness.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
