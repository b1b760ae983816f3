// @ts-check
// All pages in both languages while the machine 127.0.0.3 is dead, or as the user of the team "shop". None shows an error.
//
//   node bad_day.js URL down|team [FOLDER]      pictures of all pages go to the folder
"use strict";

const assert = require("node:assert");
const { source } = require("axe-core");
const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

const [url, day, folder] = process.argv.slice(2);

/** @typedef {import("puppeteer-core").Page} Page */

/** @param {Page} page @param {string} selector */
const texts = (page, selector) => page.$$eval(selector, (all) => all.map((one) => one.textContent ?? ""));

/** @param {Page} page @param {string} place */
async function open(page, place) {
  await page.goto(`${url}/#/${place}`);
  await page.waitForNetworkIdle({ idleTime: 200 });
  await page.waitForFunction(() => !/(loading|加载中) …/.test(document.body.innerText));
}

/** @param {Page} page */
async function withDeadMachine(page) {
  await page.goto(`${url}/#/overview`);
  await page.waitForSelector("::-p-xpath(//p/strong[starts-with(., 'Machine 127.0.0.3 is down. The cluster still accepts messages, but would not')])", { timeout: 90_000 });
  assert.ok((await texts(page, ".health details li")).some((one) => one.includes("name server 127.0.0.3")));
  for (const place of ["overview", "brokers"]) {
    await open(page, place);
    assert.deepStrictEqual(await texts(page, "table[aria-label=Machines] [data-title=State]"), ["up", "up", "down"]);
  }
  return ["overview", "topics", "topic?name=orders", "groups", "group?name=billing", "messages?topic=orders", "tail?topic=orders", "dead", "dead?group=mail", "discards", "brokers",
    "broker?name=broker-a", "scaling", "trash", "help"];
}

/** @param {Page} page */
async function asTeam(page) {
  await page.goto(url);
  await (await page.waitForSelector("input[name=name]"))?.type("shop");
  await page.type("input[name=secret]", "its-long-secret\n");
  await page.waitForSelector("header nav");
  await open(page, "overview");
  assert.deepStrictEqual(await texts(page, "header nav a"), ["Overview", "Topics", "Groups", "Messages", "Help"]);
  assert.deepStrictEqual(await texts(page, "td:first-child"), ["shop-orders", "shop-billing"]);
  await open(page, "topic?name=shop-orders");
  assert.deepStrictEqual(await texts(page, ".latest pre"), ['{\n  "order": 17\n}']);
  await open(page, "dead?group=shop-billing");
  assert.strictEqual((await texts(page, "details.message")).length, 1);
  await open(page, "messages?topic=bank-loans");
  assert.deepStrictEqual(await texts(page, ".withheld summary, details.message"), ["Your permissions do not include this"]);
  for (const place of ["brokers", "broker?name=broker-a", "scaling"]) {
    await open(page, place);
    assert.deepStrictEqual(await texts(page, ".withheld summary, main table"), ["Your permissions do not include this"], place);
  }
  return ["overview", "topics", "topic?name=shop-orders", "groups", "group?name=shop-billing", "messages?topic=shop-orders", "messages?topic=bank-loans", "tail?topic=shop-orders", "dead",
    "dead?group=shop-billing", "discards?topic=shop-orders", "help"];
}

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 120_000 });
  try {
    const page = await browser.newPage();
    page.on("pageerror", (error) => assert.fail(String(error)));
    await page.setViewport({ width: 1366, height: 768 });
    await page.setBypassCSP(true); // for axe-core
    const places = await (day === "team" ? asTeam(page) : withDeadMachine(page));
    for (const language of ["en", "zh"]) {
      await page.evaluate((chosen) => localStorage.setItem("language", chosen), language);
      await page.reload();
      for (const place of places) {
        await open(page, place);
        if (folder) await page.screenshot({ path: `${folder}/${day}-${language}-${place.replace(/\W+/g, "-")}.png` });
        assert.deepStrictEqual(await texts(page, ".alarm"), [], place);
        await fits(page, place);
        if (place !== "overview") continue; // pages.js judges the others
        await page.evaluate(source);
        const { violations } = await page.evaluate("axe.run()");
        assert.deepStrictEqual(violations.map((/** @type {{ id: string }} */ one) => one.id), []);
      }
    }
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
