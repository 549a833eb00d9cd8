import { createElement as h, type ReactElement, type ReactNode } from "react";
import { expect, test, vi } from "vitest";
import { failure, show } from "../../../test/page.ts";
import SignInPage from "./sign-in-page.tsx";

/** Without the tooltip provider around it, which needs a browser. */
const Page = (props: Parameters<typeof SignInPage>[0]) =>
  (SignInPage(props) as ReactElement<{ children: ReactNode }>).props.children;

test.each([
  [401, /^Incorrect username or password\.$/],
  [429, /^Try later\./],
  [503, /^The cluster is unavailable, so your password was not checked: try later\./],
])("status %i says whether the password was checked, and only the name is trimmed", async (status, text) => {
  const page = await show(h(Page, { methods: ["password"] }), {
    http: { "POST /session": failure(status, "try later.") },
  });
  const [form] = page.find("sign-in").all(({ tagName }) => tagName === "form");
  Object.assign(form!, { elements: { namedItem: (name: string) => ({ value: ` my ${name} ` }) } });
  await page.click("sign-in-submit");
  expect(page.writes).toEqual([["POST /session", { username: "my username", password: " my password " }]]);
  expect([page.text("sign-in-error"), page.has("sign-in-sso")]).toEqual([expect.stringMatching(text), false]);
});

test("SSO returns to the page that was open, and the fragment says why the user is here", async () => {
  const page = await show(null);
  vi.stubGlobal("location", new URL("http://console.test/c/a/topics?q=1&internal=1#session-ended"));
  await page.update(h(Page, { methods: ["oidc"] }));
  expect(page.find("sign-in-sso").props["href"]).toBe("/v1/oidc/login?next=%2Fc%2Fa%2Ftopics%3Fq%3D1%26internal%3D1");
  expect([page.text("sign-in-notice"), page.has("sign-in-password")]).toEqual([
    "Your session has ended. Sign in again to continue.",
    false,
  ]);
});
