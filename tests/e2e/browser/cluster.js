// @ts-check
// What the pages show of the three machines of parts/console_cluster.sh, while shop.py runs.
//
//   node cluster.js URL VERSION [FOLDER]      pictures of all pages go to the folder
"use strict";

const assert = require("node:assert");
const { setTimeout: sleep } = require("node:timers/promises");
const { isDeepStrictEqual } = require("node:util");
const { source } = require("axe-core");
const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

const [url, version, folder] = process.argv.slice(2);
const PATIENCE_MS = 60_000;

/** @typedef {import("puppeteer-core").Page} Page */

/** Waits until `read` returns what is expected. @template T @param {() => Promise<T>} read @param {T} expected */
async function becomes(read, expected) {
  const until = Date.now() + PATIENCE_MS;
  while (Date.now() < until && !isDeepStrictEqual(await read(), expected)) await sleep(200);
  if (Date.now() >= until) assert.deepStrictEqual(await read(), expected);
}

/** Returns a function that reads these columns of a table. @param {Page} page @param {string} name @param {...string} titles */
function table(page, name, ...titles) {
  return () => page.$$eval(`table[aria-label="${name}"] tbody tr`, (rows, all) => rows.map((row) => all.map((title) => /** @type {HTMLElement | null} */ (row.querySelector(`[data-title="${title}"]`))?.innerText.trim())), titles);
}

/** @param {Page} page @param {string} selector */
const texts = (page, selector) => () => page.$$eval(selector, (all) => all.map((one) => one.textContent ?? ""));

/** @param {Page} page */
async function machines(page) {
  await page.goto(`${url}/#/overview`);
  await becomes(table(page, "Machines", "Machine", "State"), [1, 2, 3].map((n) => [`127.0.0.${n}`, "up"]));
  await page.goto(`${url}/#/brokers`);
  await becomes(table(page, "Machines", "Machine", "Version"), [1, 2, 3].map((n) => [`127.0.0.${n}`, `Crocket ${version}`]));
  for (const row of await table(page, "Machines", "Master of", "Replica of")()) assert.deepStrictEqual(row.join().match(/broker-./g)?.sort(), ["broker-a", "broker-b", "broker-c"]);
}

/** On a laptop nobody has to scroll for machines and lag. @param {Page} page */
async function overviewBeginsWithTheMainThings(page) {
  await page.goto(`${url}/#/overview`);
  await becomes(async () => (await table(page, "Groups", "Lag")()).length, 4);
  for (const name of ["Machines", "Groups"]) assert.ok(await page.$eval(`table[aria-label=${name}]`, (one) => one.getBoundingClientRect().bottom < 680), name);
  assert.deepStrictEqual(await texts(page, "header nav a")(), ["Overview", "Topics", "Groups", "Messages", "Cluster", "Help"]);
}

/** Some tables are sorted by the server, the others by the page. @param {Page} page */
async function sorts(page) {
  await page.goto(`${url}/#/brokers`);
  await page.waitForSelector("td[data-title=Version]");
  for (const order of [[1, 2, 3], [3, 2, 1]]) {
    await (await page.waitForSelector("::-p-xpath(//th/button[starts-with(., 'Machine')])"))?.click();
    await page.waitForSelector(`th[aria-sort=${order[0] === 1 ? "ascending" : "descending"}]`);
    await becomes(table(page, "Machines", "Machine"), order.map((n) => [`127.0.0.${n}`]));
  }
  await page.goto(`${url}/#/topics`);
  await page.locator("::-p-xpath(//th/a[.='Size'])").click();
  await page.locator("::-p-xpath(//th[@aria-sort='descending']/a[starts-with(., 'Size')])").click(); // the table is drawn anew meanwhile
  await becomes(table(page, "Topics", "Name"), [["reused"], ["prices"], ["orders"]]);
}

/** Tile and chart then have the same lag, though the history does not have it yet. @param {Page} page */
async function resetsToTheStart(page) {
  await page.goto(`${url}/#/group?name=late`);
  await (await page.waitForSelector("::-p-xpath(//summary[.='Reset offsets'])"))?.click();
  await page.select(".change[open] select[name=from]", "start");
  await page.$eval(".change[open] input[name=time]", (field) => (field.value = "2999-01-01T00:00"));
  await page.click(".change[open] form button");
  await (await page.waitForSelector(".preview button"))?.click();
  await becomes(async () => (await texts(page, ".tile:first-child dd, .chart:first-child strong")()).map((one) => one.trim()), ["7", "7"]);
}

/** @param {Page} page */
async function topics(page) {
  await page.goto(`${url}/#/topics`);
  await becomes(table(page, "Topics", "Name", "Retention"), [["orders", "30 days"], ["prices", "3 days (default)"], ["reused", "3 days (default)"]]);
  await page.goto(`${url}/#/topic?name=orders`);
  await becomes(async () => (await texts(page, ".flow g")()).filter((box) => box.startsWith("shop")), ["shopshopClients: 1"]);
}

/** @param {Page} page */
async function groups(page) {
  await page.goto(`${url}/#/groups`);
  await becomes(table(page, "Groups", "Name", "Rate limit"), [["billing", "500/s"], ["billing_blue lane", "–"], ["late", "–"], ["mail", "–"]]);
  assert.deepStrictEqual(await texts(page, ".pages span")(), ["1–3 of 3"]);
  await page.goto(`${url}/#/groups?q=blue`);
  await becomes(table(page, "Groups", "Name"), [["billing_blue Lane of billing"]]);
}

/** @param {Page} page */
async function healthyGroup(page) {
  await page.goto(`${url}/#/group?name=billing`);
  await becomes(table(page, "Lanes", "Name", "Topics", "State"), [["billing_blue", "orders", "Lane is open"]]);
  await becomes(table(page, "Clients", "Language", "Version"), [["Python", `Crocket ${version}`]]);
  await becomes(async () => (await texts(page, ".timeline li > p:first-of-type")()).filter((one) => one.includes("consume.rate")).map((one) => one.split(": ")[1]), ["consume.rate=500"]);
  await page.waitForSelector("main > .remark", { timeout: PATIENCE_MS }); // messages in flight
  const coloured = await page.evaluate(() => {
    const probe = document.body.appendChild(document.createElement("i"));
    const warnings = ["--warn", "--bad"].map((name) => (probe.style.color = `var(${name})`) && getComputedStyle(probe).color);
    return [...document.querySelectorAll("main *")].filter((one) => warnings.includes(getComputedStyle(one).color)).map((one) => one.outerHTML);
  });
  assert.deepStrictEqual(coloured, ["<summary>Skip all waiting messages</summary>", "<summary>Delete group</summary>"]); // only the dangerous buttons
}

/** @param {Page} page */
async function deadLetter(page) {
  await page.goto(`${url}/#/dead`);
  await (await page.waitForSelector("td a[href='#/dead?group=mail']", { timeout: PATIENCE_MS }))?.click();
  await page.waitForSelector("details.message");
  assert.match((await texts(page, "details.message > summary")()).join(), /Attempts: 2.*Last failure: cannot read it/);
  assert.ok(await page.$eval(".reason", (one) => one.clientWidth > 1000), "the reason has the whole row");
}

/** @param {Page} page */
async function discards(page) {
  const skipped = [["prices", "late", "7"]];
  await page.goto(`${url}/#/group?name=late`);
  await (await page.waitForSelector(".links a"))?.click();
  await becomes(table(page, "Discards", "Topic", "Consumer group", "Messages"), skipped);
  assert.match((await texts(page, "td summary")()).join(), /^Skipped by an operator/);
  await page.goto(`${url}/#/discards?topic=orders`);
  await page.waitForSelector("::-p-text(No discard is recorded so far)");
  await page.goto(`${url}/#/discards?topic=prices`);
  await becomes(table(page, "Discards", "Topic", "Consumer group", "Messages"), skipped);
}

/** @param {Page} page */
async function looksRight(page) {
  const places = ["overview", "topics", "topic?name=orders", "groups", "group?name=billing", "group?name=billing_blue", "group?name=late", "messages?topic=orders", "dead?group=mail",
    "discards", "trash", "brokers", "broker?name=broker-a", "scaling", "tail?topic=orders", "help"];
  for (const [language, width, shown] of /** @type {const} */ ([["zh", 390, ["groups", "discards", "trash"]], ["en", 1366, places]])) {
    await page.setViewport({ width, height: 768 });
    await page.evaluate((chosen) => localStorage.setItem("language", chosen), language);
    await page.reload();
    for (const place of shown) {
      await page.goto(`${url}/#/${place}`);
      await page.waitForNetworkIdle({ idleTime: 200 });
      await page.waitForFunction(() => !/(loading|加载中) …/.test(document.body.innerText));
      if (folder) await page.screenshot({ path: `${folder}/cluster-${width}-${place.replace(/\W+/g, "-")}.png`, fullPage: true });
      await fits(page, place);
      if (!["overview", "groups", "discards", "trash"].includes(place)) continue; // pages.js judges the others
      await page.evaluate(source);
      const { violations } = await page.evaluate("axe.run()");
      assert.deepStrictEqual(violations.map((/** @type {{ id: string }} */ one) => `${place}: ${one.id}`), []);
    }
  }
}

/** The numbers of a cluster that has run for years. @param {Page} page */
async function hasRoomForLargeNumbers(page) {
  await page.evaluate(() => {
    const parse = JSON.parse;
    const large = { end: 12e9, begin: 11e9, consumed: 12e9, messages: 12e8, lag: 12e6, dead: 12e3, in: 12e4, out: 12e4, acked: 12e4 };
    JSON.parse = (text) => parse(text, (name, value) => (typeof value === "number" && large[/** @type {keyof typeof large} */ (name)]) || value);
  });
  for (const place of ["topics", "topic?name=orders", "groups", "group?name=billing_blue", "brokers"]) {
    await page.goto(`${url}/#/${place}`);
    await page.waitForNetworkIdle({ idleTime: 200 });
    await page.waitForSelector("td ::-p-text(0,000)");
    if (folder) await page.screenshot({ path: `${folder}/cluster-large-${place.replace(/\W+/g, "-")}.png`, fullPage: true });
    await fits(page, place);
  }
  await page.reload();
}

/** @param {Page} page @param {string} topic @param {number} messages */
async function restore(page, topic, messages) {
  await (await page.waitForSelector(`button[aria-label="Restore ${topic}"]`))?.click();
  await (await page.waitForSelector("dialog form button"))?.click();
  await becomes(async () => (await texts(page, "dialog [role]")()).map((one) => one.split(" · ")[0]), [`Messages restored: ${messages}`]);
  if (folder) await page.screenshot({ path: `${folder}/cluster-restore-${topic}.png` });
  await page.click("dialog > button");
}

/** The name "reused" is taken again, so its messages are copied. @param {Page} page */
async function trash(page) {
  const everywhere = "broker-a, broker-b, broker-c";
  await page.goto(`${url}/#/trash`);
  await becomes(table(page, "Trash", "Name", "Brokers"), [["reused", everywhere], ["mistake", everywhere]]);
  await restore(page, "mistake", 12);
  await becomes(table(page, "Trash", "Name"), [["reused"]]);
  await restore(page, "reused", 5);
  await page.goto(`${url}/#/topics`);
  await becomes(async () => (await table(page, "Topics", "Name", "Messages")()).filter(([name]) => name !== "orders"), [["mistake", "12"], ["prices", "7"], ["reused", "0"], ["reused-old", "5"]]);
}

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], ignoreDefaultArgs: ["--hide-scrollbars"], protocolTimeout: 90_000 });
  try {
    const page = await browser.newPage();
    page.on("pageerror", (error) => assert.fail(String(error)));
    await page.setViewport({ width: 1366, height: 768 });
    await page.setBypassCSP(true); // for axe-core
    for (const part of [machines, topics, groups, overviewBeginsWithTheMainThings, sorts, healthyGroup, deadLetter, discards, looksRight, hasRoomForLargeNumbers, resetsToTheStart, trash]) await part(page);
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
