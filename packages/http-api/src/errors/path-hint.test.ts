import { expect, test } from "vitest";
import { pathHint } from "./path-hint.ts";

const PATTERNS = [
  "topics/:topic",
  "topics/:topic/records",
  "topics/:topic/partitions/:partition/records/:offset",
  "topics/:topic/partitions/:partition/batches",
  "topics/:topic/config",
  "groups/:group/lag",
].map((path) => path.split("/"));

test.for([
  ["/topics/orders/recrods", "did you mean /topics/orders/records?"],
  ["/topics/orders/partition/2/batches", "did you mean /topics/orders/partitions/2/batches?"],
  ["/topics/orders/xyzzy", "endpoints under /topics/orders: config, partitions, records"],
  ["/topics/orders/partitions", "the path is incomplete; try /topics/orders/partitions/PARTITION/batches"],
  ["/groups/billing", "the path is incomplete; try /groups/billing/lag"],
  ["/topics/orders/", "remove the trailing slash: /topics/orders"],
  ["/unknown/orders", null],
] as const)("the hint for %s starts from its longest known part", ([path, hint]) => {
  expect(pathHint(path, PATTERNS)).toBe(hint);
});
