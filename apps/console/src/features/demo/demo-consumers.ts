import { joinGroup, ProblemError } from "@vitrine/live-client";
import { worker } from "@vitrine/live-client/queues";
import { openSocket } from "../../live/open-socket.ts";
import { explain } from "../../rest/problem-error.ts";
import { address } from "../../url/root.ts";
import type { DemoNames } from "./demo-names.ts";
import { demoStore, setConsuming } from "./demo-store.ts";

/** Time for the member to leave its group before the connection closes. */
const LEAVE_MS = 1_000;

/** Runs a group member and a queue worker in this tab, and returns a function that stops them. */
export function startConsumers({ group, queue, resultTopic }: DemoNames): () => void {
  let isStopped = false;
  const fail = (error: unknown) => {
    if (isStopped) return;
    setConsuming(false);
    if (demoStore.getState().progress === null) demoStore.setState({ error: explain(error).text });
  };
  const socket = openSocket("vitrine-console/demo");
  const member = joinGroup(
    socket,
    { group, topics: [resultTopic] },
    { records: () => {}, failed: (problem) => fail(new ProblemError(problem)) },
  );
  socket.start();
  // The worker retries the errors that it passes to `onError`.
  const jobs = worker(queue, () => {}, {
    url: address,
    faults: false,
    name: "console-demo",
    concurrency: 10,
    onError: () => {},
  });
  jobs.done.catch(fail);
  return () => {
    isStopped = true;
    member.close();
    setTimeout(() => socket.stop(), LEAVE_MS);
    jobs.stop({ timeoutMs: LEAVE_MS }).catch(fail);
  };
}
