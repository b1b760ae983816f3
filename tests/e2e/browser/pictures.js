// @ts-check
// Makes the pictures of docs/console.md: the console's pages with the answers of a made-up cluster, always at the same time. No server is needed, but pngquant and a Chinese font.
//
//   NODE_PATH=build/e2e/browser/node_modules node tests/e2e/browser/pictures.js build/web/dist docs/pictures
"use strict";

const { execFileSync } = require("node:child_process");
const { readFileSync } = require("node:fs");
const { gunzipSync } = require("node:zlib");
const { launch } = require("puppeteer-core");

const [pages = "", folder = ""] = process.argv.slice(2);

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const now = Date.UTC(2026, 11, 22, 8, 19);
/** @param {number} hour @param {number} minute */
const today = (hour, minute) => Date.UTC(2026, 11, 22, hour, minute);
const left = today(2, 17);
const back = today(7, 37);
const full = today(4, 27);
const free = today(5, 12);

/* ---- what happened ---- */

const events = [
  { at: back, event: "group-back", kind: "good", broker: "broker-a", text: "The group billing has consumers again", mend: "Nothing to do", words: ["billing"] },
  { at: free + 5 * MINUTE, event: "disk-good", kind: "good", broker: "broker-c", text: "The disk of broker broker-c at 10.0.0.3:10911 has enough free space again", mend: "Nothing to do", words: ["broker-c", "10.0.0.3:10911"] },
  { at: free, event: "accepts", kind: "good", broker: "broker-c", text: "Broker broker-c accepts all messages again", mend: "Nothing to do", words: ["broker-c"] },
  { at: full, event: "refused", kind: "bad", broker: "broker-c", text: "Broker broker-c refused messages (48213): the disk is full", mend: "Fix the cause; crocket doctor may show more", words: ["broker-c", "48213", "the disk is full"] },
  { at: left, event: "group-left", kind: "note", broker: "broker-a", text: "The group billing lost its last consumer", mend: "Start its consumers, unless they were stopped on purpose", words: ["billing"] },
  { at: now - 20 * HOUR, event: "changed", kind: "note", broker: "broker-a", text: "rita changed topic orders: writeQueueNums=16", mend: "", words: ["rita", "topic orders", "writeQueueNums=16"] },
];

/** Between 0 and 1, the same for the same number. @param {number} n */
const noise = (n) => Math.abs(Math.sin(n * 12.9898) * 43758.5453) % 1;
/** A day has its height at noon. @param {number} at */
const load = (at) => 18_000 + 34_000 * Math.max(0, Math.cos(((at / HOUR) % 24 - 12.5) / 5)) ** 1.5 + 900 * noise(at / MINUTE);

const caughtUp = back + 30 * MINUTE;
/** What the group billing consumes: nothing in the night, and then its lag, too. @param {number} at */
const billed = (at) => (at > left && at < back ? 0 : 0.15 * load(at) + (at >= back && at < caughtUp ? (2600 * (back - left)) / (caughtUp - back) : 0));
/** @param {number} at */
const behind = (at) => (at > left && at < caughtUp ? (2600 * Math.min(at - left, ((back - left) / (caughtUp - back)) * (caughtUp - at))) / MINUTE : 3 * noise(at));

/** @type {Record<string, (at: number) => number>} */
const lags = {
  search: (at) => Math.max(0, 9736 - (now - at) / 270),
  accounting: (at) => 1700 + 400 * noise(at),
  warehouse: (at) => Math.max(0, 946 - (now - at) / 900),
  mail: (at) => 30 * noise(at),
  analytics: () => 0,
};

/** @type {Record<string, [unit: string, value: (at: number, subject: string) => number]>} */
const series = {
  "broker.in": ["perMinute", (at) => load(at) - (at > full && at < free ? 1100 : 0)],
  "broker.out": ["perMinute", (at) => load(at) + billed(at)],
  "broker.refused": ["perMinute", (at) => (at > full && at < free ? 1071 : 0)],
  "topic.in": ["perMinute", load],
  "topic.out": ["perMinute", (at) => load(at) * (at > left && at < back ? 2 : 3)],
  "group.lag": ["count", (at, subject) => lags[subject]?.(at) ?? behind(at)],
  "group.out": ["perMinute", billed],
  "group.acked": ["perMinute", (at, subject) => billed(at) + (subject === "" ? load(at) : 0)],
  "group.dead": ["perMinute", () => 0],
};

/** @param {URLSearchParams} given */
function past(given) {
  const to = Number(given.get("to") ?? now);
  const from = Number(given.get("from") ?? to - 24 * HOUR);
  const step = Math.max(MINUTE, (to - from) / 288);
  const values = (/** @type {string} */ name) =>
    Array.from({ length: Math.floor((to - from) / step) }, (_, i) => {
      const at = from + i * step;
      const story = now - at > 3 * 24 * HOUR ? at + 30 * 24 * HOUR : at; // a week earlier all was well
      return Math.round(series[name]?.[1](story, given.get("subject") ?? "") ?? 0);
    });
  return { from, step, silent: [], series: (given.get("series") ?? "").split(",").map((name) => ({ name, subject: "", unit: series[name]?.[0] ?? "count", values: values(name) })) };
}

/* ---- what there is ---- */

/** Each of three machines is the master of one broker, and a replica of the others. */
const brokers = [0, 1, 2].flatMap((i) => [0, 1, 2].map((machine) => ({
  name: `broker-${"abc"[i]}`, cluster: "DefaultCluster", id: machine === i ? 0 : machine + 1, address: `10.0.0.${machine + 1}:${10911 + 10 * i}`, version: "V5_3_3", crocketVersion: "0.3.0",
  ...(machine === i ? { in: [392, 154, 78][i], out: [705, 277, 140][i], inToday: [9_870_112, 4_120_334, 2_034_918][i] } : { in: 0, out: 0, inToday: 0 }),
  outToday: 9_000_000, disk: 0.3, since: now - 40 * 24 * HOUR, oldest: now - 72 * HOUR, failed: 0,
})));

const groups = [
  { name: "search", topics: ["orders", "invoices"], lag: 9736, growing: true, out: 87, acked: 83, clients: 1, dead: 0 },
  { name: "accounting", topics: ["payments"], lag: 1967, out: 83, acked: 82, clients: 2, dead: 5 },
  { name: "warehouse", topics: ["orders"], lag: 946, blockedQueues: 1, out: 304, acked: 304, clients: 2, dead: 0 },
  { name: "mail", topics: ["orders"], lag: 12, out: 301, acked: 301, clients: 2, dead: 0, rateLimit: "500" },
  { name: "billing", topics: ["orders"], lag: 3, out: 68, acked: 68, clients: 4, dead: 0, lanes: [{ name: "billing_blue", laneOf: "billing", topics: ["orders"], lag: 1, out: 7, acked: 7, clients: 1, dead: 0 }] },
  { name: "analytics", topics: ["orders", "payments"], lag: 0, out: 386, acked: 386, clients: 1, dead: 0 },
];

/** For the five largest lags of the overview, which says "Healthy". A blocked queue or a growing lag would be a finding. */
const wellGroups = groups.map((one) => ({ ...one, blockedQueues: 0, growing: false, lag: Math.min(one.lag, Math.round(one.lag / 40) + 12) }));

const bodies = [3, 2, 1].map((n) => `{"order":${1030 + n},"payment":9007199254740${990 + n},"total":24.90,"currency":"EUR"}`);
const messages = bodies.map((text, i) => ({
  id: `7F0000016${i}EE4C105FFF68616C6${8 - i}E97A`, offsetId: `0A0000010${i}`, topic: "payments", broker: "broker-a", queue: 5 - i, offset: 1201 - i, stored: now - i * 7000, born: now,
  from: "10.0.0.9:41822", attempts: 0, properties: { TAGS: "received", KEYS: `order-${1033 - i}` }, size: text.length, text,
}));
const binary = { ...messages[2], offsetId: "0A00000103", offset: 1198, stored: now - 21_000, properties: { TAGS: "receipt", KEYS: "order-1030" }, size: 48_211, text: undefined, binary: btoa("%PDF-1.7\n%\xe2\xe3\xcf\xd3\n1 0 obj\n<<") };

/** @param {string} topic @param {number[]} queues */
function carried(topic, ...queues) {
  const all = queues.reduce((n, one) => n + one, 0);
  return { topic, ordered: false, static: false, brokers: queues.map((n, i) => ({ broker: `broker-${"abc"[i]}`, queues: n, part: (100 * n) / all, stored: n, left: 0, updated: now, leaving: false })) };
}

const listed = (/** @type {object[]} */ items) => ({ items, total: items.length, matched: items.length, page: 0, size: 25 });

/** @type {Record<string, (given: URLSearchParams) => object>} */
const answers = {
  session: () => ({ administrator: true, changes: true, needed: false }),
  health: () => ({ well: true, findings: [], machines: [] }),
  history: past,
  events: (given) => ({ items: events.filter((one) => (given.get("group") ?? one.words[0]) === one.words[0] && one.at >= Number(given.get("from")) && one.at < Number(given.get("to"))), silent: [] }),
  cluster: () => ({ nameServers: "10.0.0.1:9876;10.0.0.2:9876;10.0.0.3:9876", brokers, mirrored: [], away: [] }),
  topics: () => listed([]),
  topic: () => ({ name: "orders", in: 612, bytes: 412e9, bytesLastHour: 590e6, retention: 30 * 24 * HOUR, attributes: {}, queues: [], routes: [], groups: ["billing", "mail", "search"] }),
  flow: () => ({ producers: [{ address: "10.0.0.9:1", group: "shop", client: "10.0.0.9@1" }, { address: "10.0.0.8:1", group: "shop", client: "10.0.0.8@1" }], in: 612, groups: ["billing", "mail", "warehouse"].map((name) => groups.find((one) => one.name === name)) }),
  groups: (given) => listed(given.get("size") === "5" ? wellGroups.slice(0, 5) : groups),
  group: () => ({ ...groups[4], clients: [{ id: "10.0.0.7@billing", address: "10.0.0.7:40112", language: "JAVA", version: "V5_3_3" }], subscriptions: [{ topic: "orders", expression: "*", type: "TAG" }], queues: [] }),
  "group/holders": () => ({ clients: [] }),
  messages: (given) => ({ items: [...messages, binary].slice(0, Number(given.get("size") ?? 50)) }),
  "topics/carriers": () => listed([carried("customers-of-the-northern-branch-2026", 8, 0, 0), carried("invoices", 4, 4, 0), carried("orders", 8, 4, 4), carried("payments", 0, 4, 4)]),
};

/** The page keeps moves in the tab. Its clock stands still, so this one does too. */
const move = {
  id: 1, gesture: "Move", subject: "orders", topics: [{ topic: "orders", from: { "broker-a": 8 }, to: { "broker-a": 8, "broker-b": 4, "broker-c": 4 }, passed: "open" }],
  phase: "learn", until: now + 22_000, left: 0, moved: false, paused: false,
};

/* ---- the pictures ---- */

/** @typedef {import("puppeteer-core").Page} Page */

/** @type {{ name: string, place: string, height: number, width?: number, theme?: string, language?: string, act?: (page: Page) => Promise<void> }[]} */
const pictures = [
  { name: "overview", place: "overview", width: 1240, height: 858 },
  { name: "overview-zh", place: "overview", width: 1240, height: 858, language: "zh" },
  { name: "phone", place: "groups?sort=-lag", width: 390, height: 720, theme: "dark" },
  { name: "groups", place: "groups?sort=-lag", width: 1240, height: 556 },
  { name: "topic", place: "topic?name=orders", height: 822 },
  { name: "messages", place: "messages?topic=payments", height: 760, theme: "dark", act: async (page) => { await (await page.waitForSelector("main > details:nth-of-type(4) summary"))?.click(); } },
  { name: "scaling", place: "scaling", height: 820 },
  {
    name: "night", place: `group?name=billing&range=${left - 30 * MINUTE}-${left + 30 * MINUTE}`, height: 818,
    act: async (page) => {
      const box = await (await page.waitForSelector(".plot"))?.boundingBox();
      if (box) await page.mouse.move(box.x + 0.7 * box.width, box.y + box.height / 2);
    },
  },
];

const types = { html: "text/html", js: "text/javascript", css: "text/css" };

/** @param {import("puppeteer-core").HTTPRequest} request */
function answer(request) {
  const { pathname, searchParams } = new URL(request.url());
  const call = pathname.startsWith("/api/") ? answers[pathname.slice(5)] : undefined;
  if (call !== undefined) return request.respond({ contentType: "application/json", body: JSON.stringify(call(searchParams)) });
  const file = pathname === "/" ? "index.html" : pathname.slice(1);
  const type = types[/** @type {keyof typeof types} */ (file.split(".")[1])];
  return type === undefined ? request.respond({ status: 404 }) : request.respond({ contentType: type, body: gunzipSync(readFileSync(`${pages}/${file}.gz`)) });
}

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], env: { ...process.env, TZ: "UTC" }, protocolTimeout: 60_000 });
  try {
    for (const { name, place, height, width = 1100, theme = "light", language = "en", act } of pictures) {
      const page = await browser.newPage();
      page.on("request", (request) => void answer(request));
      await page.setRequestInterception(true);
      await page.setViewport({ width, height });
      await page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: theme }]);
      await page.evaluateOnNewDocument(
        (time, moves, chosen) => {
          Date.now = () => time;
          localStorage.setItem("language", chosen);
          sessionStorage.setItem("moves", moves);
        },
        now,
        JSON.stringify([move]),
        language,
      );
      await page.goto(`http://localhost/#/${place}`);
      await page.waitForFunction(() => !document.body.innerText.includes("loading") && document.querySelectorAll(".plot").length === document.querySelectorAll(".area").length);
      await page.waitForNetworkIdle({ idleTime: 300 }); // trends
      await act?.(page);
      await page.screenshot({ path: `${folder}/${name}.png` });
      await page.close();
    }
  } finally {
    await browser.close();
  }
  execFileSync("pngquant", ["--force", "--ext", ".png", ...pictures.map(({ name }) => `${folder}/${name}.png`)]);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
