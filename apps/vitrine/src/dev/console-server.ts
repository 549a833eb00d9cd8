/** Vite's development server for the console, as a proxy in front of the current cluster. */
import { join } from "node:path";
import { createLogger, createServer, type ProxyOptions } from "vite";
import type { ReadyEvent } from "../../../server/src/up/up-events.ts";
import { ROOT } from "../root.ts";

/** Every path except the console's pages and the files that Vite serves. */
const GATEWAY_PATHS = String.raw`^/(?!$|\?|c/|settings|about|favicon|src/|node_modules/|@|__)`;

export interface ConsoleServer {
  readonly url: string;
  useCluster(ready: ReadyEvent): void;
  /**
   * Reports changed files through Vite's watcher. On Linux, `fs.watch` loses a file that an editor saves by renaming.
   */
  watch(dirs: readonly string[], onChange: (path: string) => void): void;
  close(): Promise<void>;
}

/**
 * Sessions end when the gateway restarts, so the proxy signs every request in with the current token instead. It passes
 * Host and Origin on unchanged, and the gateway still rejects pages of other origins.
 */
export async function startConsoleServer(): Promise<ConsoleServer> {
  let cluster: ReadyEvent | null = null;
  const proxy: ProxyOptions = {
    ws: true,
    configure(_server, options) {
      // The address changes with each restart under `--port 0`.
      Object.defineProperty(options, "target", { enumerable: true, get: () => cluster?.gateway });
    },
    bypass(request) {
      if (cluster === null) return false;
      request.headers.authorization = `Bearer ${cluster.token}`;
      return undefined;
    },
  };
  const logger = createLogger();
  const server = await createServer({
    root: join(ROOT, "apps/console"),
    clearScreen: false,
    // Proxy errors are expected during a restart, and the console shows them.
    customLogger: {
      ...logger,
      error: (text, options) => {
        if (!/proxy.* error/.test(text)) logger.error(text, options);
      },
    },
    plugins: [
      {
        name: "proxy to the cluster",
        config: (config) => void (config.server = { proxy: { [GATEWAY_PATHS]: proxy } }),
      },
    ],
  });
  await server.listen();
  return {
    url: server.resolvedUrls!.local[0]!,
    useCluster: (ready) => void (cluster = ready),
    watch(dirs, onChange) {
      server.watcher.add(dirs).on("all", (_event, path) => {
        if (dirs.some((dir) => path.startsWith(dir))) onChange(path);
      });
    },
    close: () => server.close(),
  };
}
