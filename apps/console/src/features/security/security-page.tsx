import { ShieldOff } from "lucide-react";
import { DESCRIBE_CLUSTER } from "../../access/permission.ts";
import { Permitted } from "../../access/permitted.tsx";
import { useDenial, useUser } from "../../access/use-access.ts";
import { useIsAttached } from "../../clusters/use-clusters.ts";
import { Page } from "../../shell/page.tsx";
import { EmptyState } from "../../ui/empty-state.tsx";
import { Panel } from "../../ui/panel.tsx";
import { TabBar } from "../../ui/tab-bar.tsx";
import { useViewState } from "../../url/use-search.ts";
import { AclsTab } from "./acls-tab.tsx";
import { CheckTab } from "./check-tab.tsx";
import { DenialsTab } from "./denials-tab.tsx";
import { TokensTab } from "./tokens-tab.tsx";
import { UsersTab } from "./users-tab.tsx";

const tabs = [
  { id: "users", label: "Users", content: UsersTab, what: "the list of users", requires: DESCRIBE_CLUSTER },
  { id: "acls", label: "ACLs", content: AclsTab, what: "ACLs", requires: undefined },
  { id: "tokens", label: "API tokens", content: TokensTab, what: "API tokens", requires: undefined },
  { id: "check", label: "Check access", content: CheckTab, what: "access checks", requires: DESCRIBE_CLUSTER },
  { id: "denials", label: "Recent denials", content: DenialsTab, what: "recent denials", requires: DESCRIBE_CLUSTER },
] as const;

/** Users, ACLs, API tokens, access checks and denials. */
export function SecurityPage() {
  return (
    <Page title="Security" meta="One set of users and ACLs applies to Kafka clients, the HTTP API and the console.">
      {useUser() === null ? <SecurityOff /> : <SecurityTabs />}
    </Page>
  );
}

function SecurityTabs() {
  const [search, change] = useViewState();
  const mayListUsers = useDenial(DESCRIBE_CLUSTER) === null;
  const tab = tabs.find(({ id }) => id === search["tab"]) ?? tabs[mayListUsers ? 0 : 1];
  const cleared = Object.fromEntries(Object.keys(search).map((name) => [name, undefined]));
  return (
    <div>
      <TabBar label="Security" tabs={tabs} active={tab.id} onSelect={(next) => change({ ...cleared, tab: next })} />
      <div
        role="tabpanel"
        id={`panel-${tab.id}`}
        aria-labelledby={`tab-${tab.id}`}
        className="flex flex-col gap-3 pt-4"
      >
        <Permitted requires={tab.requires} what={tab.what}>
          <tab.content />
        </Permitted>
      </div>
    </div>
  );
}

function SecurityOff() {
  const isAttached = useIsAttached();
  return (
    <Panel>
      <EmptyState
        icon={ShieldOff}
        title="Security is off"
        testId="security-off"
        command={isAttached ? "vitrine attach HOST:PORT --secure" : "vitrine up --secure"}
      >
        {isAttached
          ? "Anyone who can reach this console acts with the gateway's Kafka credentials. Restart it with --secure, " +
            "so that users sign in with their own Kafka credentials and the cluster's ACLs apply to them."
          : "Anyone who can reach this cluster can read, write and delete its data. Restart it with --secure to turn " +
            "on TLS, authentication and ACLs. Your data is kept, and an administrator account is created."}
      </EmptyState>
    </Panel>
  );
}
