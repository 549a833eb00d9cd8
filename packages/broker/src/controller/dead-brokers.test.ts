import type { NodeId } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import { expect, test } from "vitest";
import type { ActiveController } from "./active-controller.ts";
import { DeadBrokers } from "./dead-brokers.ts";
import type { Runtime } from "../runtime/runtime.ts";

const imageWith = (broker: { readonly fenced: boolean }) =>
  ({ brokers: new Map([[2, { id: 2, epoch: 7, endpoints: [], ...broker }]]) }) as unknown as MetadataImage;

/** A fake controller. Its decisions change its working image immediately, and the test decides when they commit. */
function controller() {
  const responses: ((reply: { fenced: boolean } | null) => void)[] = [];
  const active = {
    isActive: true,
    image: imageWith({ fenced: false }),
    execute: (_command: unknown, onReply: (reply: { fenced: boolean } | null) => void) => {
      active.image = imageWith({ fenced: true });
      responses.push(onReply);
    },
  };
  const logger: string[] = [];
  const runtime = {
    config: { nodeId: 1 },
    network: { probe: (_nodeId: NodeId) => {} },
    logger: (level: string, message: string) => void logger.push(`${level} ${message}`),
  };
  const committed = imageWith({ fenced: false });
  const dead = new DeadBrokers(
    runtime as unknown as Runtime,
    () => committed,
    () => active as unknown as ActiveController,
  );
  return { active, responses, logger, dead };
}

const error = { type: "refused", nodeId: 2 } as const;

test("B75 a refused connection during an uncommitted fencing causes no second fencing or log message", () => {
  const { responses, logger, dead } = controller();
  dead.onPeerEvent(error);
  dead.onPeerEvent(error);
  expect([responses.length, logger]).toEqual([1, []]);
});

test("B75 a broker that is unfenced again and still refuses connections is not fenced a second time", () => {
  const { active, responses, logger, dead } = controller();
  dead.onPeerEvent(error);
  responses[0]!({ fenced: true });
  active.image = imageWith({ fenced: false });
  dead.onPeerEvent(error);
  expect([responses.length, logger]).toEqual([1, []]);
});

test("B75 an uncommitted fencing is repeated when this controller is elected again", () => {
  const { active, responses, logger, dead } = controller();
  dead.onPeerEvent(error);
  responses[0]!(null);
  active.image = imageWith({ fenced: false });
  dead.probe([2]);
  expect([responses.length, logger]).toEqual([2, []]);
});
