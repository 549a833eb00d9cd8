/** The fault rules that disturb clients: this process's at once, and other gateways' as the brokers report them. */
import { nodeColumns, type Row } from "@vitrine/api";
import type { Disruption, FaultRule } from "@vitrine/core";

export class Disruptions {
  own: readonly Disruption[] = [];
  /** This process's rules with their selectors, which no view serves. */
  rules: readonly FaultRule[] = [];
  /** Reports trail by a second, so they must not bring back a rule of this owner that has ended. */
  #ownerId: string | undefined;

  setOwn(disruptions: readonly Disruption[], rules: readonly FaultRule[] = []): void {
    this.own = disruptions;
    this.rules = rules;
    this.#ownerId = disruptions[0]?.ownerId ?? this.#ownerId;
  }

  all(nodes: readonly Row[]): Disruption[] {
    const reported = nodes
      .filter((row) => nodeColumns.get(row, "state") === "online")
      .flatMap((row) => nodeColumns.get(row, "disruptions") ?? [])
      .map((json) => JSON.parse(json) as Disruption)
      .filter(({ ownerId }) => ownerId !== this.#ownerId);
    return [...new Map([...reported, ...this.own].map((one) => [`${one.ownerId} ${one.id}`, one])).values()];
  }
}
