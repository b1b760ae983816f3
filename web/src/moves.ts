/**
 * Carries out moves of topics: new queues can be read, clients learn of them, new messages go there, and consumers finish what is left.
 * Each call to the server is a step that can be repeated, so a move can pause between any two. It goes on while the user looks at other pages,
 * and after a reload, because the tab keeps it.
 */
import { useEffect, useState } from "preact/hooks";
import { post, type Carriers, type Parameters, type Plan } from "./api";

const STALE_MS = 300_000; // then somebody else may have moved the topics
const TICK_MS = 1000;
const LOOK_MS = 5000;
const SIZE = 50; // topics that are planned at once
const AT_ONCE = 4; // topics that take a step; browsers have six connections to a server

/** How many queues take new messages on each broker. */
type Queues = Record<string, number>;

interface Moving {
  topic: string;
  from: Queues;
  to: Queues;
  /** The last phase that it has been through. */
  passed?: Phase;
}

/** What the user gives up where topics leave, as with the options of the commands. */
export type Consent = Record<"discardRead" | "discardRetained" | "acceptRisks", boolean>;

export type Gesture = "Move" | "Share" | "Drain" | "Change back";
export type Phase = "open" | "learn" | "switch" | "finish" | "done";

export interface Move {
  id: number;
  gesture: Gesture;
  /** A topic or a broker. */
  subject: string;
  topics: Moving[];
  phase: Phase;
  /** When clients know the new queues. */
  until: number;
  /** How long they need for that, as the server says. */
  waitMs?: number;
  /** Messages that consumers still have to get from brokers that a topic leaves. */
  left: number;
  consent: Consent;
  /** Why a topic stays on its former broker, or why a drained broker must not stop. */
  stays?: string;
  /** A drained broker refuses all messages, and its server can stop. */
  closed?: boolean;
  /** Static topics that it keeps. */
  fixed?: string[];
  /** New messages of some topic go to other places: there is something to change back. */
  moved: boolean;
  paused: boolean;
  error?: string;
}

function kept(): Move[] {
  try {
    return JSON.parse(sessionStorage.getItem("moves") ?? "[]") as Move[];
  } catch {
    return [];
  }
}

let moves = kept();
const running = new Set<number>();
const listeners = new Set<() => void>();

function keep(next: Move[]): void {
  moves = next;
  try {
    sessionStorage.setItem("moves", JSON.stringify(moves));
  } catch {
    // more than the browser keeps: a reload forgets them
  }
  listeners.forEach((tell) => tell());
}

function change(id: number, changes: Partial<Move>): void {
  keep(moves.map((m) => (m.id === id ? { ...m, ...changes } : m)));
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/* ---- what the server is asked ---- */

function given(topic: string, to: Queues): Parameters {
  return { topic, brokers: Object.keys(to).join(","), queues: Object.values(to).join(",") };
}

async function apply(move: Move, moving: Moving, step?: "open" | "switch"): Promise<number> {
  const { topics, wait = 0 } = await post<Plan>("scale", { ...given(moving.topic, moving.to), ...move.consent, step });
  const error = topics.find((topic) => topic.error !== undefined)?.error;
  if (error !== undefined) throw new Error(error);
  return 1000 * wait;
}

/** What changes would do. Those of all topics are planned part by part; `tell` hears how far that is, and ends it with false. */
export async function preview(call: string, requests: Parameters[], tell: (passed: number, total: number) => boolean = () => true): Promise<Plan> {
  const plan: Plan = { topics: [] };
  for (const [i, request] of requests.entries()) {
    let total = 0;
    for (let page = 0; page === 0 || page * SIZE < total; page++) {
      const part = await post<Plan>(call, { ...request, preview: true, page, size: SIZE });
      plan.topics.push(...part.topics);
      total = part.total ?? 0;
      if (!(requests.length > 1 ? tell(i + 1, requests.length) : tell((page + 1) * SIZE, total))) return plan;
    }
  }
  return plan;
}

/** Requests that show the way back. */
export function wayBack(move: Move): Parameters[] {
  return move.topics.map(({ topic, from }) => given(topic, from));
}

/* ---- the steps ---- */

function gains({ from, to }: Moving): boolean {
  return Object.entries(to).some(([broker, queues]) => queues > (from[broker] ?? 0));
}

/** Topics that still have to go through the phase. */
export function waiting(move: Move): Moving[] {
  return move.topics.filter(({ passed }) => passed !== move.phase && passed !== "done");
}

/** By name, as another move may have taken some meanwhile. */
function pass(id: number, some: Moving[], passed: Phase): void {
  const names = new Set(some.map(({ topic }) => topic));
  const topics = moves.find((m) => m.id === id)?.topics ?? [];
  change(id, { topics: topics.map((moving) => (names.has(moving.topic) ? { ...moving, passed } : moving)) });
}

/** The next topics take the step, if they need it. */
async function advance(move: Move, step: "open" | "switch", next: Partial<Move>): Promise<void> {
  const some = waiting(move).slice(0, AT_ONCE);
  if (some.length === 0) return change(move.id, next);
  if (step === "switch") change(move.id, { moved: true });
  const waits = await Promise.all(some.filter((moving) => step === "switch" || gains(moving)).map((moving) => apply(move, moving, step)));
  change(move.id, { waitMs: Math.max(move.waitMs ?? 0, ...waits) });
  pass(move.id, some, step);
}

/** Removes a topic where nothing holds it. Whoever has changed it meanwhile has the last word. */
async function finishOne(move: Move, moving: Moving): Promise<{ left: number; again: boolean }> {
  const [topic] = (await preview("scale", [{ ...given(moving.topic, moving.to), ...move.consent }])).topics;
  const brokers = topic?.brokers ?? [];
  const leaving = brokers.filter((b) => b.leaving);
  const left = leaving.reduce((n, b) => n + b.left, 0);
  const others = brokers.some((b) => b.next !== b.queues);
  const again = !others && topic?.changes === true;
  const stays = others || again ? undefined : topic?.stays;
  if (stays !== undefined) change(move.id, { stays });
  if (others || stays !== undefined || (leaving.length === 0 && !again)) pass(move.id, [moving], "done");
  else if (left === 0 && !again) await apply(move, moving);
  return others || stays !== undefined ? { left: 0, again } : { left, again };
}

/** Closes a broker that all topics have left. Others may have come meanwhile, and then it stays open. */
async function endDrain(move: Move): Promise<Partial<Move>> {
  const request = { broker: move.subject, ...move.consent };
  const { topics } = await preview("drain", [request]);
  if (topics.length > 0) return { fixed: topics.filter((topic) => topic.static).map(({ topic }) => topic) };
  const { stays, closed } = await post<Plan>("drain", request);
  return { stays, closed };
}

async function finish(move: Move): Promise<void> {
  const topics = waiting(move);
  let left = 0;
  let again = false;
  for (let i = 0; i < topics.length; i += AT_ONCE) {
    for (const one of await Promise.all(topics.slice(i, i + AT_ONCE).map((moving) => finishOne(move, moving)))) {
      left += one.left;
      again ||= one.again;
    }
  }
  if (topics.length === 0) return change(move.id, { ...(move.gesture === "Drain" ? await endDrain(move) : {}), phase: "done" });
  /* Producers of an ordered topic may have to learn of another broker, in a round of its own. */
  change(move.id, again ? { left, phase: "open" } : { left });
  if (!again && left + waiting(moves.find((m) => m.id === move.id) ?? move).length > 0) await pause(LOOK_MS);
}

const steps: Record<Exclude<Phase, "done">, (move: Move) => Promise<void>> = {
  open: (move) => advance(move, "open", move.topics.some(gains) ? { phase: "learn", until: Date.now() + (move.waitMs ?? 0) } : { phase: "switch" }),
  learn: async (move) => {
    if (Date.now() > move.until + STALE_MS) {
      change(move.id, { until: Date.now() });
      throw new Error("this page was not running for a while; see whether the plan still holds, then continue");
    }
    if (Date.now() >= move.until) return change(move.id, { phase: "switch" });
    await pause(TICK_MS);
    change(move.id, {});
  },
  switch: (move) => advance(move, "switch", { phase: "finish" }),
  finish,
};

async function run(id: number): Promise<void> {
  if (running.has(id)) return;
  running.add(id);
  for (;;) {
    const move = moves.find((m) => m.id === id);
    if (move === undefined || move.paused || move.phase === "done") break;
    try {
      await steps[move.phase](move);
    } catch (error) {
      change(id, { paused: true, error: (error as Error).message });
    }
  }
  running.delete(id);
}

/* ---- for the page ---- */

function queuesOf(topic: Carriers, member: "queues" | "next"): Queues {
  return Object.fromEntries((topic.brokers ?? []).filter((b) => (b[member] ?? 0) > 0).map((b) => [b.broker, b[member] ?? 0]));
}

/** Does what a preview has shown. Moves that run lose the topics that this one has. */
export function start(gesture: Gesture, subject: string, plan: Carriers[], consent: Consent): void {
  const topics = plan.filter((topic) => !topic.static).map((topic) => ({ topic: topic.topic, from: queuesOf(topic, "queues"), to: queuesOf(topic, "next") }));
  const own = new Set(topics.map(({ topic }) => topic));
  const others = moves.map((m) => ({ ...m, topics: m.topics.filter(({ topic }) => !own.has(topic)) }));
  const id = Date.now();
  keep([{ id, gesture, subject, topics, consent, phase: "open", until: 0, left: 0, moved: false, paused: false }, ...others.filter((m) => m.topics.length > 0)]);
  void run(id);
}

export function hold(id: number, paused: boolean): void {
  change(id, { paused, error: undefined });
  void run(id);
}

export function forget(id: number): void {
  keep(moves.filter((m) => m.id !== id));
}

export function useMoves(): Move[] {
  const [now, setNow] = useState(moves);
  useEffect(() => {
    const tell = (): void => setNow(moves);
    listeners.add(tell);
    return () => void listeners.delete(tell);
  }, []);
  return now;
}

moves.forEach(({ id }) => void run(id));
