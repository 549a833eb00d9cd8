/**
 * Code shared by the threads that read files: receiving a request, returning its result or a file error, and shutting
 * down.
 */
import { type MessagePort, workerData } from "node:worker_threads";
import { FileAccess } from "../files/file-access.ts";
import type {
  DecodeFailure,
  FileRequest,
  FromReader,
  IndexMessage,
  IndexStep,
  Extent,
  ToReader,
} from "../transfer/messages.ts";
import { collectPeriodically } from "../transfer/shared-garbage.ts";
import type { ReadFiles } from "./read-files.ts";
import { DamagedRange } from "./extent-reader.ts";

/**
 * `handle` and `indexKeys` return null for requests that this thread does not serve. `decodeFailureOf` recognizes
 * errors caused by an undecodable batch.
 */
export function serveRequests(
  port: MessagePort,
  files: ReadFiles,
  handle: (request: FileRequest) => FromReader | null,
  decodeFailureOf: (error: unknown) => DecodeFailure | null = () => null,
  indexKeys: (message: IndexMessage) => IndexStep | null = () => null,
  onFileDeleted: (path: string) => void = () => {},
): void {
  collectPeriodically();
  const fileAccess = new FileAccess(workerData as SharedArrayBuffer);
  port.on("message", (message: ToReader) => {
    switch (message.type) {
      case "forget":
        files.forget(message.path);
        onFileDeleted(message.path);
        return;
      case "index-keys": {
        const step = indexKeys(message);
        if (step) port.postMessage({ type: "keys-indexed", ...step } satisfies FromReader);
        return;
      }
      case "close":
        files.forgetAll();
        port.postMessage({ type: "closed" } satisfies FromReader);
        port.close();
        return;
      default: {
        const reply = runRequest(message, () => handle(message));
        if (reply) port.postMessage(reply, "buffers" in reply ? [...reply.buffers] : []);
      }
    }
  });

  function runRequest({ id, extents }: FileRequest, run: () => FromReader | null): FromReader | null {
    try {
      return extents.some(isTail) ? fileAccess.read(run) : run();
    } catch (error) {
      const failure = decodeFailureOf(error);
      if (failure !== null) return { ...failure, id };
      // The file may be replaced with a good copy.
      files.forgetAll();
      if (error instanceof DamagedRange) return { type: "corrupt", id, damage: error.damage };
      return { type: "unreadable", id, reason: error instanceof Error ? error.message : String(error) };
    }
  }
}

/** Whether the extent is the log's tail, which is still being appended to. */
function isTail({ untilOffset }: Extent): boolean {
  return untilOffset === Infinity;
}
