/** Outages and other fault rules that disturb clients (PB73). */
import { disruptionCauses } from "@vitrine/api";
import type { Disruption } from "@vitrine/core";
import { advice, command, joined } from "./advice.ts";
import { CLUSTER, everyViewer, type Finding } from "./finding.ts";

/** Only the rules in `own` can be removed here, because each gateway numbers its own. */
export function faultFindings(all: readonly Disruption[], own: readonly Disruption[]): Finding[] {
  return disruptionCauses(all).map(({ kind, level, text: title }) => {
    const rules = all.filter((rule) => rule.kind === kind);
    const faultRules = rules.filter((rule) => own.includes(rule)).map(({ id }) => id);
    const commands = faultRules.map((id) => command(`faults remove ${id}`));
    const how = commands.length > 0 ? advice`with ${joined(commands, " and ")}` : "at the gateway that added it";
    return {
      kind,
      resource: CLUSTER,
      severity: level,
      title,
      evidence: rules.map((rule) => `Rule ${rule.id}${own.includes(rule) ? "" : " of another gateway"}: ${rule.text}`),
      nextStep: advice`Wait until it expires, or end it ${how}.`,
      audience: everyViewer,
      faultRules,
    };
  });
}
