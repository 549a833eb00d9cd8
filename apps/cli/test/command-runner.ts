/** Runs commands in the test's thread, from their arguments to their output, against an HTTP API on a real socket. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHttpServer, type HttpApiOptions } from "@vitrine/http-api";
import { Command } from "commander";
import { expect, vi } from "vitest";

/** A row as `run` returns it. */
export const words = (...cells: unknown[]) => cells.map(String);

/** `clusterOptions` are appended to each command, after `--url`. */
export async function commandRunner(define: (program: Command) => void, api: HttpApiOptions, clusterOptions: string[]) {
  const app = await createHttpServer(api);
  const url = await app.listen({ port: 0, host: "127.0.0.1" });
  const directory = mkdtempSync(join(tmpdir(), "vitrine-commands-"));
  return {
    url,
    /**
     * The arguments are separated by spaces, and the argument `INPUT` becomes the path of a file with `input`. `rows`
     * has the words of each line of the output that is not empty.
     */
    run: async (command: string, { input = "" as string | Uint8Array, exitCode = 0 } = {}) => {
      const file = join(directory, "input");
      if (input !== "") writeFileSync(file, input);
      const argv = [...command.split(" ").map((word) => (word === "INPUT" ? file : word)), "--url", url];
      const program = new Command().exitOverride();
      define(program);
      const result = await captured(() => program.parseAsync([...argv, ...clusterOptions], { from: "user" }));
      expect(result.exitCode, `${command}: ${result.stderr}`).toBe(exitCode);
      const lines = result.stdout.split("\n").filter(Boolean);
      return { lines, rows: lines.map((line) => line.trim().split(/\s+/)), stderr: result.stderr };
    },
    close: async () => {
      app.server.closeAllConnections();
      await app.close();
      rmSync(directory, { recursive: true });
    },
  };
}

/** What an action writes, and the exit code that it sets. */
export async function captured(action: () => Promise<unknown>) {
  const written = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const writes = (["stdout", "stderr"] as const).map((name) =>
    vi.spyOn(process[name], "write").mockImplementation((data, done?: unknown) => {
      written[name].push(Buffer.from(data));
      if (typeof done === "function") done();
      return true;
    }),
  );
  // A command never removes its listeners, because it expects to own the process.
  const emitters: NodeJS.EventEmitter[] = [process, process.stdout, process.stderr];
  const subscriptions = emitters.map((emitter) => vi.spyOn(emitter, "on").mockReturnThis());
  try {
    await action();
    const [bytes, stderr] = [Buffer.concat(written.stdout), Buffer.concat(written.stderr).toString()];
    return { stdout: bytes.toString(), bytes, stderr, exitCode: process.exitCode ?? 0 };
  } finally {
    process.exitCode = undefined;
    for (const spy of [...writes, ...subscriptions]) spy.mockRestore();
  }
}
