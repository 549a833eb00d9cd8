import { useEffect, useMemo, useState } from "react";
import { useStore } from "zustand";
import { usePointInTime } from "../../live/point-in-time.ts";
import type { PracticeNames } from "../log/reader-rows.tsx";
import { PracticeConsumers } from "./practice-consumers.ts";
import { type Outcome, PracticeProducer } from "./practice-producer.ts";

export interface Practice {
  readonly producer: PracticeProducer;
  readonly consumers: PracticeConsumers;
  readonly names: PracticeNames;
  /** The latest single write, once it is acknowledged. */
  readonly written: Extract<Outcome, { kind: "acknowledged" }> | null;
}

/** The practice clients of a topic. They start on request, and stop when their controls leave the page. */
export function usePractice(topic: string): Practice {
  const [producer] = useState(() => new PracticeProducer(topic));
  const [consumers] = useState(() => new PracticeConsumers(topic));
  const isHistorical = usePointInTime() !== null;
  useEffect(
    () => () => {
      producer.stop();
      consumers.stop();
    },
    [producer, consumers, isHistorical],
  );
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
