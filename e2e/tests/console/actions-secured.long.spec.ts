/** The actions that need a secured cluster, checked as in `actions.long.spec.ts`. */
import { checkAction } from "../../fixtures/actions/check-action.ts";
import { securityScenarios } from "../../fixtures/actions/security-scenarios.ts";
import { test } from "../../fixtures/browser/secure-console.ts";

test.use({ clusterOptions: { secure: true, args: ["--brokers", "1"] } });

for (const [id, scenario] of Object.entries(securityScenarios))
  test(id, async ({ ui }) => {
    await ui.signIn(ui.cluster.security);
    await checkAction(ui, id, scenario);
  });
