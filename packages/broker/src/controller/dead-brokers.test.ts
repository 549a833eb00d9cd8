import type { NodeId } from "@vitrine/core";
import type { MetadataImage } from "@vitrine/metadata";
import { expect, test } from "vitest";
import type { ActiveController } from "./active-controller.ts";
import { DeadBrokers } from "./dead-brokers.ts";
import type { Runtime } from "../runtime/runtime.ts";

const imageWith = (broker: { readonly fenced: boolean }) =>
  ({ brokers: new Map([[2, { id: 2, epoch: 7, endpoints: [], ...broker }]]) }) as unknown as MetadataImage;

/** A controller whose decisions count at once for itself, and for others when the test says so. */
function controller() {
  const answers: ((reply: { fenced: boolean } | null) => void)[] = [];
  const active = {
    isActive: true,
    image: imageWith({ fenced: false }),
    execute: (_command: unknown, onReply: (reply: { fenced: boolean } | null) => void) => {
      active.image = imageWith({ fenced: true });
      answers.push(onReply);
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
  return { active, answers, logger, dead };
}

const refused = { type: "refused", nodeId: 2 } as const;

test("B75 a broker that is being fenced refuses connections as a dead one does: nothing is said or done twice", () => {
  const { answers, logger, dead } = controller();
  dead.onPeerEvent(refused);
  dead.onPeerEvent(refused);
  expect([answers.length, logger]).toEqual([1, []]);
});

test("B75 one that was heard since lives behind a wrong address, and that is told", () => {
  const { active, answers, logger, dead } = controller();
  dead.onPeerEvent(refused);
  answers[0]!({ fenced: true });
  active.image = imageWith({ fenced: false });
  dead.onPeerEvent(refused);
  expect([answers.length, logger]).toEqual([1, [expect.stringContaining("error broker 2 is alive")]]);
});

test("B75 a fencing that was not committed is done again by a later term of this controller", () => {
  const { active, answers, logger, dead } = controller();
  dead.onPeerEvent(refused);
  answers[0]!(null);
  active.image = imageWith({ fenced: false });
  dead.probe([2]);
  expect([answers.length, logger]).toEqual([2, []]);
});
