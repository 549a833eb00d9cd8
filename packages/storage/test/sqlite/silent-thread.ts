/** The entry of a reading thread that only obeys `close`, so that a test can emit its responses. */
export const SILENT_THREAD = new URL(
  `data:text/javascript,import { parentPort } from "node:worker_threads";
  parentPort.on("message", ({ type }) => type === "close" && parentPort.close());`,
);
