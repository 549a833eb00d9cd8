import { expect, test } from "vitest";
import { valueSummary } from "./group-record-summary.ts";

test.each([
  ['{"offset":1204,"metadata":""}', "json", "offset 1,204"],
  ['{"generation":0,"protocol":null,"members":[]}', "json", "generation 0, 0 members"],
  ['{"memberEpoch":2,"assignedPartitions":[{"partitions":[0,1]},{"partitions":[0]}]}', "json", "epoch 2, 3 partitions"],
  ['{"stateEpoch":1}', "json", null],
  ['{"generation":7,"members":[{"memb', "text", null],
  ["AGMAAQ==", "base64", null],
] as const)("the summary of %s", (value, encoding, summary) => {
  expect(valueSummary({ keyJson: "{}", value, encoding })).toBe(summary);
});
