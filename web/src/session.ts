/** The user who has logged in; src/serve/console/sessions.h describes the calls. */
import { get, post } from "./api";

export interface Session {
  name?: string;
  administrator: boolean;
  /** May change something. Others get no forms. */
  changes: boolean;
  /** The server has users, so a login is required. */
  needed: boolean;
}

/** undefined: a login is required. */
export async function currentSession(): Promise<Session | undefined> {
  const answer = await fetch("/api/session");
  if (answer.status === 401) return undefined;
  if (!answer.ok) throw new Error(answer.statusText);
  return (await answer.json()) as Session;
}

let looksAtCluster = true;

/** A team's user may not. Pages then leave out machines, health and history. */
export function seesCluster(): boolean {
  return looksAtCluster;
}

export async function readRights(session: Session): Promise<void> {
  if (session.administrator || !session.needed) return;
  looksAtCluster = (await get<{ cluster: boolean }>("rights").catch(() => ({ cluster: true }))).cluster;
}

export async function logOut(): Promise<void> {
  await post("logout", {});
  location.reload();
}
