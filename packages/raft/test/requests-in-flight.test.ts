import { expect, test } from "vitest";
import { RequestsInFlight } from "../src/requests-in-flight.ts";

test.each(["close", "fail"] as const)(
  "only the newest request per node and type can %s, and only once (R18)",
  (end) => {
    const requests = new RequestsInFlight();
    const replaced = requests.open(2, "vote", 1);
    requests.open(3, "vote", 1);
    requests.open(2, "fetch", 1);
    const requestId = requests.open(2, "vote", 7);
    expect([
      requests[end](replaced, 2, "vote"),
      requests[end](requestId, 3, "vote"),
      requests.close(requestId, 2, "fetch"),
    ]).toEqual([null, null, null]);
    expect(requests[end](requestId, 2, "vote")).toEqual({ requestId, to: 2, type: "vote", epoch: 7 });
    expect([requests.has(2, "vote"), requests.has(3, "vote"), requests.has(2, "fetch")]).toEqual([false, true, true]);
  },
);
