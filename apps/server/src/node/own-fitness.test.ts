import { correctRecordTime, recordTimeMs } from "@vitrine/kafka-client";
import {
  correctAssertionTime,
  nodeAuthorization,
  principalOfNodeAuthorization,
} from "@vitrine/security/authentication";
import { expect, onTestFinished, test, vi } from "vitest";
import { SmallCluster } from "../../../../packages/broker/test/small-cluster.ts";
import { fitnessChecks, followClockFault } from "./own-fitness.ts";

const HOUR_MS = 3_600_000;

test("HF30 an unfit broker is not ready while another is fit, and is ready if it is the last", () => {
  const cluster = new SmallCluster({}, { voters: [1] });
  for (const id of [2, 3]) cluster.addBroker(id);
  const failing = () =>
    [1, 2, 3].flatMap((id) =>
      fitnessChecks(cluster.broker(1).image, id).flatMap(({ ok, detail }) => (ok ? [] : detail)),
    );
  cluster.clockErrorsMs.set(1, -9 * HOUR_MS);
  cluster.pass(3_000);
  expect(failing()).toEqual(["broker 1 is not fit to lead: its clock is 9.0 hours behind the majority's"]);
  for (const id of [2, 3]) cluster.kill(id);
  cluster.pass(5_000);
  expect([failing(), cluster.broker(1).image.brokers.get(1)!.faults]).toMatchObject([[], [{ reason: "clock" }]]);
});

test("HF33 records get the majority's time only while the host's clock is behind", () => {
  onTestFinished(() => correctRecordTime(0));
  const cluster = new SmallCluster();
  cluster.addObserver(100);
  followClockFault(cluster.broker(100), 3);
  const correctionsHours = [0, -9, 9, -2, 0].map((errorHours) => {
    cluster.clockErrorsMs.set(3, errorHours * HOUR_MS);
    cluster.pass(3_000);
    return Math.abs(Math.round((recordTimeMs() - Date.now()) / HOUR_MS));
  });
  expect(correctionsHours).toEqual([0, 9, 0, 2, 0]);
});

test("HF34 a host accepts the assertions of the others only while its clock is known to be ahead", () => {
  const ofOther = nodeAuthorization("secret");
  vi.setSystemTime(Date.now() + 9 * HOUR_MS);
  onTestFinished(() => (correctAssertionTime(0), void vi.useRealTimers()));
  const cluster = new SmallCluster();
  cluster.addObserver(100);
  followClockFault(cluster.broker(100), 3);
  const accepted = [0, 9, 0].map((errorHours) => {
    cluster.clockErrorsMs.set(3, errorHours * HOUR_MS);
    cluster.pass(3_000);
    return principalOfNodeAuthorization("secret", ofOther) !== null;
  });
  expect(accepted).toEqual([false, true, false]);
});
