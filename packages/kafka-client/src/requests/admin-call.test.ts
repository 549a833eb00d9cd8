import { errorCode, type ErrorName } from "@vitrine/core";
import type { CallResult, Engine } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  newAlterPartitionReassignmentsRequest,
  newIncrementalAlterConfigsRequest,
  newListPartitionReassignmentsRequest,
} from "@vitrine/protocol/types";
import { expect, test } from "vitest";
import { controllerCall } from "./admin-call.ts";
import { fakeEngine } from "../../test/fake-engine.ts";

/** A controller whose requests end with these results, in order. */
function scripted(...results: readonly CallResult<unknown>[]): Engine {
  const left = [...results];
  return fakeEngine({
    call: () => Promise.resolve(left.shift()),
    onMetadata: () => () => {},
    hasQuorum: () => true,
    controllerId: () => 1,
  });
}

function response(error: ErrorName, partitionError: ErrorName = "NONE"): CallResult<unknown> {
  const partitions = [{ errorCode: 0 }, { errorCode: errorCode(partitionError) }];
  return { ok: true, servedBy: 1, body: { errorCode: errorCode(error), responses: [{ partitions }] } };
}

const reassign = (engine: Engine) =>
  controllerCall(engine, ApiKey.AlterPartitionReassignments, newAlterPartitionReassignmentsRequest(), (body) => body);
const REJECTED = response("NONE", "INVALID_REPLICA_ASSIGNMENT");

test.each(["NOT_CONTROLLER", "REQUEST_TIMED_OUT"] as const)(
  "an error for any partition after %s has possible side effects",
  async (first) => {
    await expect(reassign(scripted(response(first), REJECTED))).rejects.toMatchObject({
      failure: { error: "INVALID_REPLICA_ASSIGNMENT", sideEffects: "possible" },
    });
  },
);

test("an error after attempts that were never sent is returned to the caller", async () => {
  const engine = scripted({ ok: false, reason: "no-controller" }, { ok: false, reason: "refused" }, REJECTED);
  await expect(reassign(engine)).resolves.toMatchObject({ errorCode: 0 });
});

test("a lost response has side effects only if the request changes something", async () => {
  const lost = () => scripted({ ok: false, reason: "timeout" });
  const alter = (validateOnly: boolean) =>
    controllerCall(
      lost(),
      ApiKey.IncrementalAlterConfigs,
      newIncrementalAlterConfigsRequest({ validateOnly }),
      () => undefined,
    );
  const list = () =>
    controllerCall(lost(), ApiKey.ListPartitionReassignments, newListPartitionReassignmentsRequest(), () => undefined);
  await expect(alter(false)).rejects.toMatchObject({ failure: { sideEffects: "possible" } });
  await expect(alter(true)).rejects.toMatchObject({ failure: { sideEffects: "none" } });
  await expect(list()).rejects.toMatchObject({ failure: { sideEffects: "none" } });
});
