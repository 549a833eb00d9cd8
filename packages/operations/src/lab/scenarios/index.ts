import type { LabScenarioName } from "@vitrine/api";
import type { Script } from "../script.ts";
import { acks } from "./acks.ts";
import { damagedReplica } from "./damaged-replica.ts";
import { deliverySemantics } from "./delivery-semantics.ts";
import { frozenFollower } from "./frozen-follower.ts";
import { fullDisk } from "./full-disk.ts";
import { minInsync } from "./min-insync.ts";
import { rebalanceStorm } from "./rebalance-storm.ts";
import { scaleOut } from "./scale-out.ts";
import { slowConsumer } from "./slow-consumer.ts";
import { split } from "./split.ts";
import { zombieProducer } from "./zombie-producer.ts";

export const SCRIPTS: Readonly<Record<LabScenarioName, Script>> = {
  acks,
  "min-insync": minInsync,
  "frozen-follower": frozenFollower,
  split,
  "full-disk": fullDisk,
  "damaged-replica": damagedReplica,
  "zombie-producer": zombieProducer,
  "delivery-semantics": deliverySemantics,
  "slow-consumer": slowConsumer,
  "rebalance-storm": rebalanceStorm,
  "scale-out": scaleOut,
};
