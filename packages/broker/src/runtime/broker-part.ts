/**
 * The interface of a broker component. Each component reports its next deadline and is notified of metadata changes.
 */
import type { MetadataDelta } from "@vitrine/metadata";

export interface BrokerPart {
  /** In every turn, after its inputs. Does nothing before its deadline. */
  tick?(): void;
  /** When `tick` must be called though nothing arrives, monotonic milliseconds; Infinity or null = never. */
  nextDeadlineMs?(): number | null;
  /** Inside the turn that applied the change. */
  applyDelta?(delta: MetadataDelta): void;
}
