import type { ContainedErrors } from "@vitrine/core";
import type { BrokerOptions } from "../broker-options.ts";
import type { ColdReads } from "../log/cold-reads.ts";
import type { PeerNetwork } from "../ports.ts";
import type { Runtime } from "./runtime.ts";
import type { BrokerSettings } from "../config/settings.ts";
import type { TurnLoop } from "./turn.ts";
import { ClockGuard } from "../safeguards/clock-guard.ts";

export interface RuntimeParts {
  readonly settings: BrokerSettings;
  readonly network: PeerNetwork;
  readonly loop: TurnLoop;
  readonly reads: ColdReads;
  readonly errors: ContainedErrors;
  readonly touch: (key: string, isProgress: boolean) => void;
}

/** Builds the runtime that a broker's components share, from its ports, event loop and disk reads. */
export function brokerRuntime(
  { config, clock, random, store, logger = () => {} }: BrokerOptions,
  { settings, network, loop, reads, errors, touch }: RuntimeParts,
): Runtime {
  return {
    config,
    settings,
    clock,
    clockGuard: new ClockGuard(clock, (message) => logger("warn", message)),
    random,
    store,
    network,
    logger,
    errors,
    get nowMs() {
      return loop.nowMs;
    },
    enqueue: (run) => loop.enqueue(run),
    enqueueData: (run) => loop.enqueueData(run),
    afterTicket: (ticket, run) => loop.afterTicket(ticket, run),
    afterThisTurn: (run, onStalled) => loop.afterThisTurn(run, onStalled),
    nextReadId: () => reads.nextId(),
    readCold: (log, spec, onRead) => reads.readCold(log, spec, onRead),
    findTimestamp: (log, timestampMs, range, onFound) => reads.findTimestamp(log, timestampMs, range, onFound),
    findSizeRetentionOffset: (log, bytes, onFound) => reads.findSizeRetentionOffset(log, bytes, onFound),
    findTimeRetentionOffset: (log, sinceMs, onFound) => reads.findTimeRetentionOffset(log, sinceMs, onFound),
    findKey: (log, search, onFound) => reads.findKey(log, search, onFound),
    survey: (log, spec, onSurvey) => reads.survey(log, spec, onSurvey),
    clean: (log, request, onStep) => reads.clean(log, request, onStep),
    touch: (key) => touch(key, false),
    touchProgress: (key) => touch(key, true),
  };
}
