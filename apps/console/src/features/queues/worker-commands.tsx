import { curl } from "../../rest/curl.ts";
import { CommandLine } from "../../ui/command-line.tsx";
import { queuePath } from "./queue-http.ts";

/** The curl commands that produce and process one job. */
export function WorkerCommands({ queue, topic }: { queue: string; topic: string }) {
  const path = queuePath(queue);
  return (
    <>
      <CommandLine
        label="Add a job"
        command={curl({ method: "POST", path: `/topics/${topic}/values`, data: "hello" })}
        testId="queue-curl-add"
      />
      <CommandLine
        label="Receive a job"
        command={curl({ method: "POST", path: `${path}/receive?wait=20s` })}
        testId="queue-curl-receive"
      />
      <CommandLine
        label="Accept it, with the receipt from that response"
        command={curl({ method: "POST", path: `${path}/jobs/RECEIPT/accept` })}
        testId="queue-curl-accept"
      />
    </>
  );
}
