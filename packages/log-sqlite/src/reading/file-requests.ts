/**
 * Code shared by the threads that read files: receiving a request, returning its result or a file error, and shutting
 * down.
 */
import { type MessagePort, workerData } from "node:worker_threads";
import { FileAccess } from "../files/file-access.ts";
import type { Fault, FromReader, IndexMessage, IndexStep, ReadPlace, ToReader } from "../transfer/messages.ts";
import { collectPeriodically } from "../transfer/shared-garbage.ts";
import type { ReadFiles } from "./read-files.ts";
import { DamagedRange } from "./place-reader.ts";

type Question = Exclude<ToReader, { readonly type: "forget" | "close" | "index-keys" }>;

/** `answerTo` and `indexKeys` give null for what is another thread's; `faultOf` says what is wrong with a batch where an error means that. */
export function answerQuestions(
  port: MessagePort,
  files: ReadFiles,
  answerTo: (question: Question) => FromReader | null,
  faultOf: (error: unknown) => Fault | null = () => null,
  indexKeys: (message: IndexMessage) => IndexStep | null = () => null,
): void {
  collectPeriodically();
  const turns = new FileAccess(workerData as SharedArrayBuffer);
  port.on("message", (message: ToReader) => {
    switch (message.type) {
      case "forget":
        files.forget(message.path);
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
        const reply = answerOr(message, () => answerTo(message));
        if (reply) port.postMessage(reply, "buffers" in reply ? reply.buffers : []);
      }
    }
  });

  function answerOr({ id, places }: Question, answer: () => FromReader | null): FromReader | null {
    try {
      return places.some(isWritten) ? turns.read(answer) : answer();
    } catch (error) {
      const fault = faultOf(error);
      if (fault !== null) return { ...fault, id };
      // The file may be replaced with a good copy.
      files.forgetAll();
      if (error instanceof DamagedRange) return { type: "corrupt", id, damage: error.damage };
      return { type: "unreadable", id, reason: error instanceof Error ? error.message : String(error) };
    }
  }
}

/** Whether new batches may come to a place: the end of a log. */
function isWritten({ untilOffset }: ReadPlace): boolean {
  return untilOffset === Infinity;
}
