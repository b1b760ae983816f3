// @ts-check
// Names and texts of every kind on the console's pages, and a session that ends. On a desktop and on a phone, in both themes and languages; axe-core judges each page.
//
//   node pages.js URL TOPIC GROUP         the group has dead letters
"use strict";

const assert = require("node:assert");
const { source } = require("axe-core");
const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

const [url, known, failing] = process.argv.slice(2);
const long = `${"orders_of_the_shop_".repeat(6)}end`;

/** @typedef {import("puppeteer-core").Page} Page */

/** @param {string} call @param {object} body */
async function change(call, body) {
  const answer = await fetch(`${url}/api/${call}`, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${call}: ${await answer.text()}`);
}

const messages = [
  { key: "number", body: '{"id":9007199254740993,"price":12.50,"empty":{},"text":"a, \\"b\\": {"}' },
  { key: "k".repeat(200), tag: "tag_".repeat(50), body: "word".repeat(500) },
  { key: "markup", tag: "<b>&amp;'\"", body: "<img src=x onerror=alert(1)>" },
  { key: "订单", tag: "已支付", body: "订单已支付".repeat(100) },
  { key: "طلب", body: "تم دفع الطلب (7)" },
];

const shown = ['{\n  "id": 9007199254740993,', '"price": 12.50,', '"empty": {},', '"text": "a, \\"b\\": {"\n}'];

const pages = ["overview", "topics", `topic?name=${long}`, "groups", `group?name=${long}`, `messages?topic=${long}`, `tail?topic=${long}`, `delayed?topic=${long}`, "dead", `dead?group=${failing}`, "discards", "trash", "brokers", "scaling", "help", "help?q=disk", "help?name=cluster", "help?name=configuration"];

/** Waits until the page has this text. @param {Page} page @param {string} text @param {string} [where] */
async function says(page, text, where = "body") {
  const has = (/** @type {string} */ at, /** @type {string} */ one) => (document.querySelector(at)?.textContent ?? "").includes(one);
  await page.waitForFunction(has, { timeout: 20_000 }, where, text).catch(async () => {
    assert.fail(`${page.url()} does not say ${text}: ${await page.evaluate(() => document.body.innerText)}`);
  });
}

/** Nothing is wider than the window, and axe-core finds nothing. @param {Page} page */
async function looksRight(page) {
  for (const place of pages) {
    await page.goto(`${url}/#/${place}`);
    await page.waitForSelector("main h1");
    await page.waitForNetworkIdle({ idleTime: 200, timeout: 5000 }).catch(() => {}); // live messages ask every second
    await fits(page, place);
    await page.evaluate(source);
    const { violations } = await page.evaluate("axe.run()");
    assert.deepStrictEqual(violations.map((/** @type {{ id: string }} */ one) => `${place}: ${one.id}`), []);
  }
}

/** @param {Page} page */
async function showsNumbersWhole(page) {
  await page.goto(`${url}/#/messages?topic=${long}&key=number`);
  for (const text of shown) await says(page, text, "pre");
  assert.deepStrictEqual(await page.$$eval("pre .json-value", (all) => all.map((one) => one.textContent)), ["9007199254740993", "12.50"]);
  await page.goto(`${url}/#/topic?name=${long}`);
  await says(page, "<img src=x onerror=alert(1)>", ".latest");
  assert.ok(await page.$eval("header nav", (one) => one.clientHeight < 40), "the navigation takes several rows");
}

/** Each page has a title for the browser's history, and keys go on at its beginning. @param {Page} page */
async function leads(page) {
  await page.goto(`${url}/#/topics?q=${known}`);
  await (await page.waitForSelector(`::-p-xpath(//td/a[.="${known}"])`))?.focus();
  await page.keyboard.press("Enter");
  await page.waitForSelector(`::-p-xpath(//h1[.="${known}"])`);
  assert.match(await page.title(), new RegExp(`^${known} – `));
  assert.strictEqual(await page.evaluate(() => document.activeElement?.id), "content");
}

/** The manual finds a section by its words in any order, and its links lead to other pages. @param {Page} page @param {string} list */
async function showsTheManual(page, list) {
  await page.goto(`${url}/#/help?q=fails+switchMaster`);
  await (await page.waitForSelector("::-p-xpath(//li//a[.='Moving a master'])"))?.click();
  await page.waitForFunction(() => (document.getElementById("moving-a-master")?.getBoundingClientRect().top ?? 999) < 200);
  await (await page.waitForSelector("::-p-xpath(//article//a[.='Upgrading'])"))?.click();
  await says(page, "Upgrading", "h1");
  await page.goto(`${url}/#/help?name=tools`); // a former name of the page
  await says(page, "The command line", "h1");
  await page.goto(`${url}/#/help?name=configuration`);
  await (await page.waitForSelector(`::-p-xpath(//summary[.='${list}'])`))?.click();
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the list of sections is wider than the window");
  await (await page.waitForSelector("::-p-xpath((//nav//a[.='Threads and connections'])[2])"))?.click(); // the name server has these, too
  await page.waitForFunction(() => Math.abs(document.getElementById("threads-and-connections-1")?.getBoundingClientRect().top ?? 999) < 200);
  await page.waitForSelector("nav details:not([open])");
}

/** Each link in the manual leads to a page or a section that is there. @param {Page} page */
async function linksLead(page) {
  const places = new Set();
  const links = new Set();
  await page.goto(`${url}/#/help`);
  await page.waitForSelector("main li a");
  assert.deepStrictEqual(await page.$$eval("main h2", (all) => all.map((one) => one.textContent)), ["Learn", "Build applications", "Operate", "Come from RocketMQ", "Look up"]);
  for (const to of await page.$$eval("main li > a", (all) => all.map((one) => one.getAttribute("href") ?? ""))) {
    await page.goto(`${url}/${to}`);
    await page.waitForSelector("article h1");
    await fits(page, to);
    places.add(to);
    for (const at of await page.$$eval("article section", (all) => all.map((one) => one.id))) places.add(`${to}&at=${at}`);
    for (const link of await page.$$eval("article a[href^='#'], nav details a", (all) => all.map((one) => one.getAttribute("href")))) links.add(link);
  }
  assert.ok(links.size > 100);
  assert.deepStrictEqual([...links].filter((one) => !places.has(one)), []);
}

/** All dead letters go back only after a question, and keys stay there. @param {Page} page */
async function asksBeforeItActs(page) {
  await page.goto(`${url}/#/dead?group=${failing}`);
  await (await page.waitForSelector("button[value=resend]"))?.focus();
  await page.keyboard.press("Enter");
  await says(page, `no consumer of group ${failing} is connected`, "main"); // so the preview refuses; sorting.js resends
  await page.focus("button[value=drop]");
  await page.keyboard.press("Enter");
  await says(page, "The group gives up these dead letters", "main .preview");
  await (await page.waitForSelector(".preview button"))?.focus();
  await page.keyboard.press("Enter");
  await says(page, "Dead letters dropped: 1 / 1", "main");
  assert.notStrictEqual(await page.evaluate(() => document.activeElement?.tagName), "BODY");
}

/** @param {Page} page */
async function saysThatTheServerIsGone(page) {
  await page.goto(`${url}/#/topics?q=${known}`);
  await page.waitForSelector("td a");
  await page.setOfflineMode(true);
  await says(page, "The console's server is unreachable", ".alarm");
  await page.waitForSelector("td a"); // what was known stays
  await page.setOfflineMode(false);
}

/** A change after the end of the session waits for another login, and shows at once. @param {Page} page */
async function keepsWhatIsTyped(page) {
  let ended = false;
  await page.evaluateOnNewDocument(() => {
    const later = window.setTimeout;
    Object.assign(window, { setTimeout: (/** @type {() => void} */ act, /** @type {number} */ ms) => (ms >= 5000 ? 0 : later(act, ms)) }); // lists ask only once
  });
  await page.setRequestInterception(true);
  page.on("request", (request) => {
    const json = (/** @type {number} */ status, /** @type {object} */ body) => request.respond({ status, contentType: "application/json", body: JSON.stringify(body) });
    const call = request.url().split("/api/")[1];
    if (call === "session") return json(200, { name: "rita", administrator: false, changes: true, needed: true });
    if (call === "login") {
      ended = false;
      return json(200, { name: "rita", administrator: false, changes: true, needed: true });
    }
    return call !== undefined && ended ? json(401, { error: "log in first: this server has users" }) : request.continue();
  });
  await page.goto(`${url}/#/topics?q=typed`);
  await page.reload();
  await (await page.waitForSelector(".change summary"))?.click();
  await page.type(".change input[name=name]", "typed_before");
  ended = true;
  await page.keyboard.press("Enter");
  await (await page.waitForSelector("dialog input[name=secret]"))?.type("secret");
  await page.keyboard.press("Enter");
  await page.waitForFunction(() => document.querySelector("dialog") === null);
  await page.waitForSelector("::-p-xpath(//td/a[.='typed_before'])", { timeout: 20_000 });
}

/** The charts of a new server are short, also after a reload that came before the first response. A chosen time stays. @param {Page} page */
async function fitsChartsToItsAge(page) {
  /** @param {number} least @param {number} most */
  const showsHours = (least, most) => page.waitForFunction((a, b) => {
    const [, from, to] = /range=(\d+)-(\d+)/.exec(location.hash) ?? [];
    const hours = (Number(to) - Number(from)) / 3_600_000;
    return hours >= a && hours <= b;
  }, {}, least, most);
  const network = await page.createCDPSession();
  await network.send("Network.enable");
  await network.send("Network.setBlockedURLs", { urls: ["*/api/history*"] });
  await page.goto(`${url}/#/overview`);
  await showsHours(24, 24);
  await network.detach();
  await page.reload();
  await showsHours(0.25, 1);
  await page.click(".range button:nth-of-type(3)");
  await page.reload({ waitUntil: "networkidle0" });
  await showsHours(24, 24);
}

/** A change is one sentence, without advice. @param {Page} page @param {string} text */
async function tellsChanges(page, text) {
  await page.goto(`${url}/#/overview`);
  await page.waitForSelector(`::-p-xpath(//ol/li[count(p) = 1][contains(p, "${text}")])`);
}

const kinds = /** @type {const} */ ([
  { language: "en", theme: "light", width: 1366, height: 800 },
  { language: "zh", theme: "dark", width: 390, height: 844 },
]);

async function main() {
  await change("topic/create", { name: long, queues: 2 });
  await change("group/create", { name: long });
  for (const message of messages) await change("message/send", { topic: long, ...message });
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 60_000 });
  try {
    for (const { language, theme, width, height } of kinds) {
      const page = await browser.newPage();
      page.on("pageerror", (error) => assert.fail(String(error)));
      await page.setViewport({ width, height });
      await page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: theme }]);
      await page.setBypassCSP(true); // for axe-core
      await page.evaluateOnNewDocument((chosen) => localStorage.setItem("language", chosen), language);
      await fitsChartsToItsAge(page);
      await tellsChanges(page, `${language === "en" ? "created topic" : "创建了主题"} ${known}`);
      await looksRight(page);
      await showsNumbersWhole(page);
      await leads(page);
      await showsTheManual(page, language === "en" ? "On this page" : "本页内容");
      if (language === "en") {
        await linksLead(page);
        await asksBeforeItActs(page);
        await saysThatTheServerIsGone(page);
        await keepsWhatIsTyped(page);
      }
      await page.close();
    }
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
