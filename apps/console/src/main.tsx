import { QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";
import { lazy, type ReactNode, StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { refreshSession, sessionStore, watchSession } from "./access/session.ts";
import { connection } from "./live/connection.ts";
import { applyPreferences } from "./prefs/preferences.ts";
import { queryClient } from "./rest/query-client.ts";
import { router } from "./routes.tsx";
import { watchRepeatedInput } from "./ui/repeated-input.ts";
import "@fontsource-variable/inter/wght.css";
import "./ui/theme.css";

const SignInPage = lazy(() => import("./features/account/sign-in-page.tsx"));

applyPreferences(document.documentElement);
watchRepeatedInput(window);
// Not a top-level await: the lazy chunks that it waits for import this one.
void refreshSession().then(() => {
  const { security } = sessionStore.getState();
  const page = security?.user === null ? <SignInPage methods={security.sign_in} /> : startConsole();
  const root = document.getElementById("root");
  if (root)
    createRoot(root).render(
      <StrictMode>
        <QueryClientProvider client={queryClient}>{page}</QueryClientProvider>
      </StrictMode>,
    );
});

function startConsole(): ReactNode {
  watchSession();
  connection.start();
  sessionStore.subscribe(({ allows }, before) => {
    if (allows === before.allows) return;
    connection.retryDeniedViews();
    void queryClient.invalidateQueries();
  });
  return <RouterProvider router={router} />;
}
