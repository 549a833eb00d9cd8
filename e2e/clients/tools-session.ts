import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KafkaTools } from "./kafka-tools.ts";
import { Party } from "./party.ts";

/** A cluster, Apache Kafka's tools configured for it, and a directory for their input files. */
export class ToolsSession {
  readonly party: Party;
  readonly tools: KafkaTools;
  readonly #folder = mkdtempSync(join(tmpdir(), "vitrine-tools-"));

  private constructor(party: Party, classPath: string) {
    this.party = party;
    this.tools = new KafkaTools(classPath, party.target.bootstrapServers);
  }

  /** `testFile` selects the section of sent-requests.json to compare with. */
  static async start(testFile: string, classPath: string): Promise<ToolsSession> {
    return new ToolsSession(await Party.start(testFile), classPath);
  }

  /** Writes a string, or another value as JSON, to a file. Returns its path. */
  file(name: string, content: unknown): string {
    const path = join(this.#folder, name);
    writeFileSync(path, typeof content === "string" ? content : JSON.stringify(content));
    return path;
  }

  async stop(): Promise<void> {
    this.tools.stop();
    await this.party.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
