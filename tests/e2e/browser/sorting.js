// @ts-check
// Dead letters are resent and dropped by reason, and a delayed message is cancelled. What is done is what the page has shown.
//
//   node sorting.js URL [FOLDER]         with a folder, it saves a picture of each step there
"use strict";

const assert = require("node:assert");
const { source } = require("axe-core");
const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

const [url, folder] = process.argv.slice(2);
const SMTP = "ConnectionError: smtp down";
const KEY = "KeyError: <b>'to'</b> is missing from the order that the shop has sent";

/** @param {string} call @param {object} [body] */
async function api(call, body) {
  const response = await fetch(`${url}/api/${call}`, body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  assert.ok(response.ok, `${call}: ${await response.clone().text()}`);
  return response.json();
}

/** @param {import("puppeteer-core").Page} page @param {string} name */
async function sortOut(page, name) {
  const click = async (/** @type {string} */ selector, count = 1) => (await page.waitForSelector(selector, { visible: true }))?.click({ count });
  const says = async (/** @type {string} */ selector, /** @type {string} */ text) => {
    await page.waitForFunction((at, one) => document.querySelector(at)?.textContent?.includes(one), { timeout: 60_000 }, selector, text);
  };
  const looksRight = async (/** @type {string} */ step) => {
    if (folder) await page.screenshot({ path: `${folder}/${name}-${step}.png` });
    await fits(page, step);
    await page.evaluate(source);
    const { violations } = await page.evaluate("axe.run()");
    assert.deepStrictEqual(violations.map((/** @type {{ id: string }} */ one) => `${step}: ${one.id}`), []);
  };
  const add = (/** @type {string} */ reason) => api("message/send", { topic: `%DLQ%${name}`, body: "x", properties: { __FAILURE_REASON: reason, RETRY_TOPIC: name } });
  const waiting = async () => (await api(`dead-letters?group=${name}`)).reasons.map((/** @type {{ reason: string, count: number }} */ one) => [one.reason, one.count]);

  await api("group/create", { name });
  for (const topic of [name, `%DLQ%${name}`, `%RETRY%${name}`]) await api("topic/create", { name: topic });
  for (const reason of [SMTP, KEY, SMTP, KEY, SMTP]) await add(reason);
  await page.goto(`${url}/#/dead?group=${name}`);
  await says("main table", KEY);
  await looksRight("reasons");
  await click("tbody tr:nth-child(2) button");
  await click("button[value=drop]");
  await says(".preview strong", ": 2");
  await looksRight("drop");
  await add(KEY);
  await click(".preview button.danger", 2);
  await says("main p[role=status]", "2 / 2");
  assert.deepStrictEqual(await waiting(), [[SMTP, 3], [KEY, 1]]);
  await click("p.about button");
  await page.type("input[name=reason]", "smtp");
  await click("button[value=resend]");
  await click(".preview button.main", 2);
  await says("main p[role=status]", "3 / 3");
  assert.deepStrictEqual(await waiting(), [[KEY, 1]]);
  assert.strictEqual((await api(`messages?topic=%25RETRY%25${name}`)).items.length, 3);

  const remind = (/** @type {string} */ key) => api("message/send", { topic: name, body: "x", key, delay: "1h" });
  for (const key of ["order-9", "order-9", "order-10"]) await remind(key);
  await page.goto(`${url}/#/delayed?topic=${name}`);
  await says("main table", "order-10");
  await looksRight("delayed");
  await page.type("input[name=key]", "order-9\n");
  await says(".choices button", ": 2");
  await click(".choices button");
  await looksRight("cancel");
  await remind("order-9");
  await click(".preview button.danger");
  await says(".preview strong", "2 / 2");
  assert.deepStrictEqual((await api(`delayed?topic=${name}`)).messages.map((/** @type {{ keys: string }} */ one) => one.keys).sort(), ["order-10", "order-9"]);
}

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 120_000 });
  try {
    for (const [language, width] of /** @type {const} */ ([["en", 1366], ["zh", 390]])) {
      const page = await browser.newPage();
      await page.setViewport({ width, height: 900 });
      await page.evaluateOnNewDocument((chosen) => localStorage.setItem("language", chosen), language);
      await sortOut(page, `sorted_${language}`);
    }
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
