/** The server's responses; src/serve/console/api/api.h describes the calls. */
import { t } from "./words";

export interface Broker {
  name: string;
  cluster: string;
  id: number;
  address: string;
  error?: string;
  /** It runs, but the user may not look at it. */
  forbidden?: boolean;
  version?: string;
  crocketVersion?: string;
  in?: number;
  out?: number;
  inToday?: number;
  outToday?: number;
  disk?: number;
  since?: number;
  oldest?: number;
  failed?: number;
  health?: string;
}

/** A topic that is in two regions. null: it is not known. */
export interface Mirrored {
  topic: string;
  home: boolean;
  messages: number | null;
  ms: number | null;
  waiting: number | null;
  audit: "passes" | "fails" | "unknown";
  trouble?: string;
}

export interface Cluster {
  nameServers: string;
  brokers: Broker[];
  mirrored: Mirrored[];
  away: Away[];
}

/** A broker that does not run. */
export interface Away {
  name: string;
  address: string;
  stopped: boolean;
}

export interface Page<T> {
  items: T[];
  total: number;
  matched: number;
  page: number;
  size: number;
}

/** In ms: the topic's own time, and what counts without one. */
export interface Retention {
  retention?: number;
  defaultRetention?: number;
}

/** Of a topic or group. Absent if no broker has told. */
export interface Modes {
  paused?: boolean;
  ordered?: boolean;
}

export interface TopicItem extends Retention, Modes {
  name: string;
  error?: string;
  perm?: number;
  type?: string;
  queues?: number;
  messages?: number;
  bytes?: number;
  bytesLastHour?: number;
  in?: number;
  updated?: number;
}

export interface Route {
  broker: string;
  writeQueues: number;
  readQueues: number;
  perm: number;
  addresses: string[];
  error?: string;
}

export interface Topic extends Retention, Modes {
  name: string;
  in: number;
  bytes?: number;
  bytesLastHour?: number;
  queues: { broker: string; id: number; begin: number; end: number; updated: number }[];
  routes: Route[];
  groups: string[];
  attributes?: Attributes;
}

export type Attributes = Record<string, string>;

/** Times are in ms. */
export interface RetryPolicy {
  type: string;
  customizedRetryPolicy?: { next?: number[] };
  exponentialRetryPolicy?: { initial?: number; max?: number; multiplier?: number };
}

/** A lane in one topic on one broker. */
export interface Lane {
  name: string;
  attributes: Attributes;
  broker: string;
  topic?: string;
  state: "open" | "closing" | "closed" | "";
  why?: string;
  unfinished: number;
}

export interface GroupSettings extends Modes {
  attributes: Attributes;
  retryPolicy?: RetryPolicy;
  retryPolicyForPulls?: boolean;
  retired: { id: string; done: boolean; unfinished: number }[];
  lanes: Lane[];
}

/** How a group consumes. Rates are per second: `out` is what it fetches. */
export interface Progress {
  lag?: number;
  out?: number;
  acked?: number;
  growing?: boolean;
  blockedQueues?: number;
  /** Of unread messages that are older than fileReservedTime. */
  overdueBytes?: number;
}

export interface Flow {
  producers: { address: string; group?: string; client?: string }[];
  in: number;
  groups: (Progress & { name: string; error?: string })[];
}

export interface GroupItem extends Progress, Modes {
  name: string;
  clients: number;
  dead: number;
  deadUnknown?: boolean;
  topics: string[];
  note?: string;
  rateLimit?: string;
  laneOf?: string;
  lanes?: GroupItem[];
}

export interface GroupQueue {
  blocked?: { id: string; offset: number; consumer: string; ms: number; wantedBy?: string };
  topic: string;
  broker: string;
  id: number;
  end: number;
  consumed: number;
  lag: number;
  consumedTime: number;
  unreadSince?: number;
}

export interface Group extends Progress {
  name: string;
  dead: number;
  deadUnknown?: boolean;
  note?: string;
  clients: { id: string; address: string; language: string; version: string; properties?: Record<string, string> }[];
  subscriptions: { topic: string; expression: string; type: string }[];
  queues: GroupQueue[];
  balance?: Balance;
}

/** Where the messages of a group's topics are. */
export interface Balance {
  ahead: number;
  inWork: number;
  retries: number;
  unread: number;
  expired: number;
  discarded: number;
  notRead: number;
  inLanes?: number;
  held?: number;
  heldBy?: string;
}

export interface Holders {
  clients: {
    id: string;
    error?: string;
    language?: string;
    crocketVersion?: string;
    queues?: { topic: string; broker: string; id: number; asked: number; consumed: number; waiting: number }[];
  }[];
}

export interface Replicas {
  name: string;
  cluster: string;
  replicas: { id: number; address: string; master: boolean; end?: number; behind?: number; inSync?: boolean; slow?: string; health?: string; error?: string }[];
  masterEpoch?: number;
  inSyncEpoch?: number;
  controllers: { address: string; leader?: string; error?: string }[];
}

export interface Waiting {
  brokers: {
    name: string;
    error?: string;
    delayed?: number;
    timed?: number;
    transactions?: number;
    topics?: { name: string; timed: number }[];
  }[];
}

export interface Message {
  id?: string;
  offsetId: string;
  topic: string;
  broker: string;
  queue: number;
  offset: number;
  stored: number;
  born: number;
  from: string;
  attempts: number;
  properties: Record<string, string>;
  size: number;
  cut?: boolean;
  text?: string;
  binary?: string;
}

export interface Messages {
  items: Message[];
  errors?: string[];
  /** The user may not read the messages. */
  forbidden?: boolean;
  searchedTo?: number;
  /** Where the next page begins: its `at`, or after a search from an offset its `offset`. */
  next?: string;
  nextOffset?: number;
  /** More messages were found than any page lists. */
  incomplete?: boolean;
}

/** Ranges of dead letters that have been resent; `to` is exclusive. */
export interface Resent {
  items: { broker: string; queue: number; from: number; to: number }[];
}

export interface DeadReason {
  reason: string;
  count: number;
  first: number;
  last: number;
}

export interface DeadSelection {
  count: number;
  cleared: number;
  reasons: DeadReason[];
  otherReasons: number;
  ranges: Resent["items"];
  lacksMarks: boolean;
  before?: number;
  incomplete?: string;
}

export interface Delayed {
  broker: string;
  offset: number;
  id?: string;
  keys?: string;
  tag?: string;
  due: number;
  state: "waiting" | "cancelled" | "tooLate" | "notCancellable" | "unknown";
  why?: string;
}

export interface DelayedList {
  messages: Delayed[];
  total: number;
  incomplete?: string;
}

export interface Tail {
  items: Message[];
  errors: string[];
  forbidden?: boolean;
  skipped: number;
  unsearched: number;
  at: string;
}

/** What has become of a message in each group. */
export interface Where {
  messages: {
    waitsFor?: "time" | "commit";
    due?: number;
    groups: {
      group: string;
      state: "unread" | "inQueueNotRead" | "inWork" | "consumed" | "skipped" | "beforeStart" | "discarded" | "waitsForRetry" | "deadLetter" | "broadcast" | "otherLane" | "unknown";
      heldBy?: string;
      failure?: string;
      lane?: string;
      detail?: string;
      unknown?: string;
      attempts: number;
      mayBeMore?: boolean;
      blockedBy?: string;
      blocks?: boolean;
      time?: number;
      client?: string;
      before?: number;
    }[];
  }[];
}

export interface Trace {
  events: { what: "sent" | "consumed" | "ended"; group: string; client: string; time: number; took?: number; result?: string }[];
}

/** A record of a discard journal. An empty topic or group stands for any. */
export interface Discard {
  topic?: string;
  group?: string;
  count: number;
  reason: string;
  detail?: string;
  state: "open" | "acknowledged" | "recovered";
  finding: boolean;
  time: number;
  text: string;
}

export interface Discards {
  brokers: { name: string; error?: string; older?: number; records?: Discard[] }[];
}

export interface TrashItem {
  id: string;
  kind: string;
  topic?: string;
  time: number;
  until: number;
  obstacle?: string;
}

export interface Trash {
  brokers: { name: string; address: string; error?: string; master?: boolean; older?: number; items?: TrashItem[] }[];
}

export interface Restored {
  brokers: { name: string; messages: number; missing: number; unconfigured: boolean; unpinned?: string }[];
}

/** What a change does, or would do. */
export interface Effect {
  preview: boolean;
  changes: { where: string; what: string; from?: string; to?: string; error?: string }[];
  groups: string[];
  clients: number;
  messages?: number;
  again?: number;
  skipped?: number;
  unread?: number;
  retries?: number;
  delayed?: number;
  becomesLane?: boolean;
  /** Of deleted messages: the trash does not keep them. */
  final?: boolean;
  /** Where the counts end. The change gets it back, and goes no further. */
  upTo?: object[];
  /** Seconds until consumers know the new queues; the change is made only by the step "switch". */
  wait?: number;
  /** What the change can lose, and keys that it moves. */
  warnings?: string[];
  note?: string;
}

/** Which brokers carry a topic; `next` and `nextPart` after a planned change. */
export interface Carriers {
  topic: string;
  error?: string;
  ordered?: boolean;
  static?: boolean;
  changes?: boolean;
  /** A drain moves its sharding keys to other queues. */
  movesKeys?: boolean;
  /** Why it stays on a broker that it leaves, until the user decides. */
  stays?: string;
  brokers?: Carrier[];
}

/** Messages of one kind that a broker still has. `until` is 0 if their time does not end. */
export interface Remains {
  messages: number;
  until: number;
}

export interface Carrier {
  broker: string;
  queues: number;
  part: number;
  next?: number;
  nextPart?: number;
  stored: number;
  left: number;
  updated: number;
  leaving: boolean;
  /** Where the topic leaves. */
  remains?: Record<"read" | "retained" | "broadcast", Remains>;
}

export interface Plan {
  topics: Carriers[];
  total?: number;
  /** Seconds until consumers know the queues that the step "open" has added. */
  wait?: number;
  /** Why the server of a drained broker must not stop. */
  stays?: string;
  /** It refuses all messages now, and its server can stop. */
  closed?: boolean;
}

export interface Finding {
  kind: "problem" | "note";
  name: string;
  text: string;
  mend: string;
  words: string[];
  /** The machine that is down, if that is the cause. */
  machine?: string;
}

/** What is wrong, the worst first. Each of `machines` sums up the findings of its machine. */
export interface Health {
  well: boolean;
  stopped?: string;
  findings: Finding[];
  machines: Finding[];
}

/** perSecond is only for charts: the server counts per minute. */
export type Unit = "perMinute" | "perSecond" | "us" | "permille" | "count";

/** Values for each step; null: nobody knows. The first series of a name is that of the whole subject. */
export interface Past {
  from: number;
  step: number;
  series: { name: string; subject: string; unit: Unit; values: (number | null)[] }[];
  silent: string[];
}

/** Something that happened to a broker or a group. `text` has the words in it. */
export interface Happening {
  at: number;
  event: string;
  kind: "good" | "note" | "bad";
  broker: string;
  text: string;
  mend: string;
  words: string[];
}

export interface Happenings {
  items: Happening[];
  silent: string[];
}

export type Parameters = Record<string, string | number | boolean | undefined>;
/** The body of a change. */
export type Given = Record<string, Parameters[string] | Record<string, string> | RetryPolicy | object[]>;

export function query(parameters: Parameters): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== "");
  return given.length === 0 ? "" : "?" + given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join("&");
}

/** The user lacks a permission. That is no fault. */
export class Forbidden extends Error {}

/** The topic or group does not exist. */
export class Missing extends Error {}

/** Throws the server's error text, which says what to do. */
async function read<T>(answer: Response): Promise<T> {
  const body = await answer.text();
  let value: T & { error?: string };
  try {
    value = JSON.parse(body) as T & { error?: string };
  } catch {
    throw new Error(body.trim() || answer.statusText);
  }
  if (answer.status === 403) throw new Forbidden(value.error ?? answer.statusText);
  if (answer.status === 404) throw new Missing(value.error ?? answer.statusText);
  if (!answer.ok) throw new Error(value.error ?? answer.statusText);
  return value;
}

let login = (): Promise<void> => {
  location.reload();
  return new Promise(() => {});
};

/** next: asks the user to log in again, and ends when that is done. */
export function whenSessionEnds(next: typeof login): void {
  login = next;
}

const SILENT_MS = 10_000;
let heardAt = Date.now();
const unanswered = new Set<{ since: number }>();
let failed = false;

/** The time of the last response, if the server has not responded for a while; otherwise undefined. */
export function silentSince(): number | undefined {
  const waits = [...unanswered].some(({ since }) => Date.now() - Math.max(since, heardAt) > SILENT_MS);
  return failed || waits ? heardAt : undefined;
}

async function send(call: string, request?: RequestInit): Promise<Response> {
  const open = { since: Date.now() };
  if (request === undefined) unanswered.add(open); // a change may take long
  try {
    const answer = await fetch(`/api/${call}`, request);
    heardAt = Date.now();
    failed = false;
    return answer;
  } catch {
    failed = true;
    throw new Error(t("The console's server is unreachable"));
  } finally {
    unanswered.delete(open);
  }
}

/** A request that came after the end of the session is sent again. */
async function ask<T>(call: string, request?: RequestInit): Promise<T> {
  const answer = await send(call, request);
  if (answer.status !== 401 || call === "login") return read<T>(answer);
  await login();
  return ask<T>(call, request);
}

export function get<T>(call: string, parameters: Parameters = {}): Promise<T> {
  return ask<T>(call + query(parameters));
}

export function post<T>(call: string, value: Given): Promise<T> {
  return ask<T>(call, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(value) });
}
