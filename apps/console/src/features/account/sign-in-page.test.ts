import { createElement as h } from "react";
import { expect, test } from "vitest";
import { failure, show } from "../../../test/page.ts";
import SignInPage from "./sign-in-page.tsx";

test.each([
  [401, /^Incorrect username or password\.$/],
  [429, /^Try later\./],
  [503, /^The cluster is unavailable, so your password was not checked: try later\./],
])("status %i says whether the password was checked, and only the name is trimmed", async (status, text) => {
  const page = await show(h(SignInPage, { methods: ["password"] }), {
    http: { "POST /session": failure(status, "try later.") },
  });
  await page.fill("sign-in-username", " my username ");
  await page.fill("sign-in-password", " my password ");
  await page.click("sign-in-submit");
  expect(page.writes).toEqual([["POST /session", { username: "my username", password: " my password " }]]);
  expect([page.text("sign-in-error"), page.has("sign-in-sso")]).toEqual([expect.stringMatching(text), false]);
});

test("SSO returns to the page that was open, and the fragment says why the user is here", async () => {
  const page = await show(null);
  history.replaceState(null, "", "/c/a/topics?q=1&internal=1#session-ended");
  await page.update(h(SignInPage, { methods: ["oidc"] }));
  expect(page.find("sign-in-sso").getAttribute("href")).toBe(
    "/v1/oidc/login?next=%2Fc%2Fa%2Ftopics%3Fq%3D1%26internal%3D1",
  );
  expect([page.text("sign-in-notice"), page.has("sign-in-password")]).toEqual([
    "Your session has ended. Sign in again to continue.",
    false,
  ]);
});
