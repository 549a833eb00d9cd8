/** Every action of the console does what it said it would, once, now or never. */
import type { ActionId, SecurityActionId } from "../../../apps/console/src/rest/action-ids.ts";
import { brokerScenarios } from "../../fixtures/actions/broker-scenarios.ts";
import { checkAction } from "../../fixtures/actions/check-action.ts";
import { groupScenarios } from "../../fixtures/actions/group-scenarios.ts";
import { practiceScenarios } from "../../fixtures/actions/practice-scenarios.ts";
import type { Scenario } from "../../fixtures/actions/scenario.ts";
import { serviceScenarios } from "../../fixtures/actions/service-scenarios.ts";
import { topicScenarios } from "../../fixtures/actions/topic-scenarios.ts";
import { test } from "../../fixtures/browser/browser-cluster.ts";

/** `actions-secured.long.spec.ts` has the others. */
const scenarios: Record<Exclude<ActionId, SecurityActionId>, Scenario> = {
  ...topicScenarios,
  ...groupScenarios,
  ...serviceScenarios,
  ...practiceScenarios,
  ...brokerScenarios,
};

for (const [id, scenario] of Object.entries(scenarios)) test(id, ({ ui }) => checkAction(ui, id, scenario));
