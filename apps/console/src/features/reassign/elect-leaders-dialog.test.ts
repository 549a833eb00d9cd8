import { QueryClient, QueryClientProvider } from "@tanstack/react-query";
import { createElement, type ReactElement } from "react";
import { renderToString } from "react-dom/server";
import { expect, onTestFinished, test, vi } from "vitest";
import { http } from "../../rest/http.ts";
import { ElectLeadersDialog } from "./elect-leaders-dialog.tsx";

type DialogElement = ReactElement<{ footer: ReactElement<{ onClick: () => void }> }>;

test.each([{ topic: "orders" }, {}])("the election has the same scope as its preview: %j", async (scope) => {
  const elect = vi.spyOn(http, "electPreferredLeaders").mockResolvedValue({ elected: [], unavailable: [] });
  const client = new QueryClient();
  onTestFinished(() => client.clear());
  const closed = Promise.withResolvers<void>();
  let dialog: DialogElement | undefined;
  // Without a DOM, the dialog's hooks run but its elements are not rendered.
  function Page() {
    dialog = ElectLeadersDialog({ ...scope, onClose: () => closed.resolve() });
    return null;
  }
  renderToString(createElement(QueryClientProvider, { client }, createElement(Page)));

  const [preview] = client.getQueryCache().findAll({ queryKey: ["leaders-away"] });
  await preview!.fetch();
  dialog!.props.footer.props.onClick();
  await closed.promise;
  expect(elect.mock.calls).toEqual([[{ ...scope, dryRun: true }], [{ ...scope, dryRun: false }]]);
});
