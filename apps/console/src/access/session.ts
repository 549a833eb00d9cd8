/**
 * The signed-in user and their permissions, outside React. A page load belongs to one user: when the session ends or
 * the user changes, the page reloads, so no store, query cache or draft carries over.
 */
import { clientProblem, FAULTS_HEADER, type SessionReply, type SessionUser, type SignInBody } from "@vitrine/api";
import { HttpClient } from "@vitrine/live-client";
import { createStore } from "zustand/vanilla";
import { unreachableReason } from "../url/path-name.ts";
import { root } from "../url/root.ts";
import type { Allows } from "./permission.ts";

export interface SessionState {
  /** Whether this browser may control processes. */
  readonly control: boolean;
  /** null: the cluster is not secured. */
  readonly security: NonNullable<SessionReply["security"]> | null;
  /** Replaced whenever the user's permissions change. */
  readonly allows: Allows;
}

/** Tells the sign-in page why it is shown. */
export const SESSION_ENDED_HASH = "#session-ended";

const REFRESH_MIN_MS = 3_000;
/** Also without security, where a session ends only with the gateway's process. */
const REFRESH_MAX_MS = 30_000;
/** A user with thousands of ACLs is polled less often. */
const REFRESH_CHARACTERS_PER_MS = 50;
const TIMEOUT_MS = 10_000;

const client = new HttpClient({ baseUrl: root, timeoutMs: TIMEOUT_MS });

export const sessionStore = createStore<SessionState>(() => ({ control: true, security: null, allows: () => true }));

let lastReply: string | null = null;
let refreshing: Promise<void> | null = null;
let isWatching = false;
let isSuspended = false;

/** null on a cluster without security, and before sign-in. */
export function currentUser(): SessionUser | null {
  return sessionStore.getState().security?.user ?? null;
}

/** Never rejects: if the gateway does not respond, the last known state remains. */
export function refreshSession(): Promise<void> {
  refreshing ??= readSession()
    .catch(() => undefined)
    .finally(() => (refreshing = null));
  return refreshing;
}

async function readSession(): Promise<void> {
  const text = await client.text("GET", "/session", { accept: "application/json" });
  if (text === lastReply || isSuspended) return;
  const { control, security = null } = JSON.parse(text) as SessionReply;
  const user = security?.user ?? null;
  const before = currentUser();
  if (isWatching && security !== null && user === null) return reloadPage(before === null ? "" : SESSION_ENDED_HASH);
  // Another tab signed in as a different user.
  if (before !== null && user?.principal !== before.principal) return reloadPage();
  const { allows } = sessionStore.getState();
  const isSame = user === null || rulesText(user) === rulesText(before);
  sessionStore.setState({
    control,
    security,
    allows: isSame ? allows : (await import("./evaluate.ts")).allowsOf(user),
  });
  lastReply = text;
}

function rulesText(user: SessionUser | null): string {
  return JSON.stringify(user && [user.host, user.super_user, user.allow_if_no_acl, user.acls, user.scope]);
}

/** Keeps the session current while the console is shown. */
export function watchSession(): void {
  isWatching = true;
  const refreshIfVisible = () => void (document.hidden || refreshSession());
  const schedule = () => {
    setTimeout(() => {
      refreshIfVisible();
      schedule();
    }, refreshDelayMs());
  };
  schedule();
  document.addEventListener("visibilitychange", refreshIfVisible);
  // The Back button can restore a page with its memory after its user has signed out.
  addEventListener("pageshow", ({ persisted }) => {
    if (persisted && currentUser() !== null) reloadPage();
  });
}

function refreshDelayMs(): number {
  if (sessionStore.getState().security === null) return REFRESH_MAX_MS;
  return Math.min(REFRESH_MAX_MS, Math.max(REFRESH_MIN_MS, (lastReply?.length ?? 0) / REFRESH_CHARACTERS_PER_MS));
}

/** `fetch` that is exempt from fault rules, and checks the session when the server responds with 401 or 403. */
export async function sessionFetch(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
  // The browser would send it to another route: `/groups/./offsets` is the group "offsets".
  const segments = typeof input === "string" ? input.split("?", 1)[0]!.split("/") : [];
  const detail = segments.map(unreachableReason).find((reason) => reason !== null);
  if (detail !== undefined)
    return Response.json(clientProblem("invalid-name", detail), {
      status: 400,
    });
  const headers = new Headers(init?.headers);
  headers.set(FAULTS_HEADER, "off");
  const response = await fetch(input, { ...init, headers });
  if (response.status === 401 || response.status === 403) void refreshSession();
  return response;
}

/** Runs a request that ends or replaces the session. Session reads that overlap with it are ignored. */
export async function changeSession(request: () => Promise<unknown>): Promise<void> {
  isSuspended = true;
  try {
    await request();
    await refreshing;
  } finally {
    isSuspended = false;
  }
}

/** Reloads the page, which also tells password managers that the password was accepted. */
export async function signIn(credentials: SignInBody): Promise<void> {
  await client.text("POST", "/session", { json: credentials });
  reloadPage();
}

/** Exchanges the start-up token for a session cookie, so that the page need not store the token. */
export async function signInWithToken(token: string): Promise<void> {
  const headers = { authorization: `Bearer ${token}` };
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const issued = await fetch(`${root}/v1/tickets`, { method: "POST", headers, signal });
  if (!issued.ok) throw new Error(`The token was not accepted (${issued.status}). Use the one from the latest start.`);
  const { ticket } = (await issued.json()) as { ticket: string };
  await fetch(`${root}/?ticket=${ticket}`, { redirect: "manual", signal });
  await readSession();
}

/** Leaves for the start page, because the URL can hold the user's topic names and search terms. */
export async function signOut(): Promise<void> {
  await changeSession(() => client.text("DELETE", "/session"));
  hidePage();
  location.replace(`${root}/`);
}

/** Loads the same URL again, without anything that this page holds in memory. */
function reloadPage(hash = ""): void {
  hidePage();
  history.replaceState(null, "", `${location.pathname}${location.search}${hash}`);
  location.reload();
}

function hidePage(): void {
  isSuspended = true;
  document.body.hidden = true;
}
