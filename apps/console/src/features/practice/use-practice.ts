import { useEffect, useMemo, useState } from "react";
import { useStore } from "zustand";
import { usePointInTime } from "../../live/point-in-time.ts";
import type { PracticeNames } from "../log/reader-rows.tsx";
import type { PracticeConsumers } from "./practice-consumers.ts";
import type { Outcome, PracticeProducer } from "./practice-producer.ts";
import { PracticeSession } from "./practice-session.ts";
import { runningPractice } from "./running-practice.ts";

export interface Practice {
  readonly producer: PracticeProducer;
  readonly consumers: PracticeConsumers;
  readonly names: PracticeNames;
  /** The latest single write, once it is acknowledged. */
  readonly written: Extract<Outcome, { kind: "acknowledged" }> | null;
}

/** The practice clients of a topic. They start on request, and run until they are stopped or the tab closes. */
export function usePractice(topic: string): Practice {
  const [session] = useState(() => PracticeSession.of(topic));
  const { producer, consumers } = session;
  const isLive = usePointInTime() === null;
  useEffect(() => {
    session.setShown(isLive);
    return () => session.setShown(false);
  }, [session, isLive]);
  const members = useStore(consumers.store, (state) => state.consumers);
  const names = useMemo(
    () => ({
      group: consumers.group,
      members: new Map(members.map(({ memberId, number }) => [memberId ?? "", `Consumer ${number}`])),
    }),
    [consumers, members],
  );
  const written = useStore(producer.store, ({ write }) =>
    write?.outcome.kind === "acknowledged" ? write.outcome : null,
  );
  return { producer, consumers, names, written };
}

/** Why no flow or consumer can start on this topic; null if one can. */
export function useBusyReason(topic: string): string | null {
  const other = useStore(runningPractice, (running) => running?.topic ?? topic);
  return other === topic ? null : `Practice clients are running on ${other}. Stop them first.`;
}
