import { createElement as h } from "react";
import { expect, test } from "vitest";
import { clusterView } from "../../../test/fixtures.ts";
import { failure, show } from "../../../test/page.ts";
import { sessionStore } from "../../access/session.ts";
import { ChangePasswordDialog } from "./change-password-dialog.tsx";
import { generatePassword, passwordError } from "./password.ts";
import { GuestSignIn } from "./token-sign-in.tsx";

test("a password has at least 8 characters, and a generated one has 24 out of 32 symbols", () => {
  expect(["1234567", "12345678"].map((password) => passwordError(password) === null)).toEqual([false, true]);
  const passwords = Array.from({ length: 200 }, generatePassword);
  expect([new Set(passwords.map(({ length }) => length)), new Set(passwords.join("")).size]).toEqual([
    new Set([24]),
    32,
  ]);
});

test("a change sends the current and the new password, once the new one is repeated", async () => {
  const http = { "PUT /session/password": failure(403, "the current password is wrong", "wrong-password") };
  const page = await show(h(ChangePasswordDialog, { name: "alice", onClose() {} }), { http });
  const reasons = [];
  for (const [field, text] of Object.entries({ current: "old", password: "new password", repeated: "new password" })) {
    reasons.push(page.disabledReason("change-password-confirm"));
    await page.fill(`change-password-${field}`, text);
  }
  expect(reasons).toEqual([
    "Enter your current password.",
    "Enter a password of at least 8 characters.",
    "The new passwords differ.",
  ]);
  await page.click("change-password-confirm");
  expect(page.writes).toEqual([["PUT /session/password", { current_password: "old", password: "new password" }]]);
  expect(page.find("change-password-current").getAttribute("aria-invalid")).toBe("true");
  expect(page.text()).toContain("The current password is wrong.");
});

test("only a guest is offered the token sign-in, which sends the token in a header", async () => {
  const page = await show(h(GuestSignIn), {
    views: { cluster: clusterView() },
    http: { "POST /tickets": failure(401, "no") },
  });
  expect(page.text()).toBe("");
  await page.run(() => sessionStore.setState({ control: false }));
  await page.click("guest-sign-in");
  await page.fill("Or paste the token that was printed at startup", " abc ");
  await page.click(page.select("[type=submit]", "token-sign-in")[0]!);
  expect([page.writes, page.lastHeaders.get("authorization")]).toEqual([[["POST /tickets"]], "Bearer abc"]);
  expect(page.text("token-sign-in")).toContain("The token was not accepted (401).");
});
