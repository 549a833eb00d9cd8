/**
 * The interface of a broker component. Each component reports its next deadline and is notified of metadata changes.
 */
import type { MetadataDelta } from "@vitrine/metadata";

export interface BrokerPart {
  /** Called after a turn's inputs. It must tolerate calls before its deadline. */
  tick?(): void;
  /** The monotonic time at which `tick` is due even without input; Infinity or null if there is none. */
  nextDeadlineMs?(): number | null;
  /** Called within the turn that applied the change. */
  applyDelta?(delta: MetadataDelta): void;
}
