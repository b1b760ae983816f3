// @ts-check
// Moves a topic from one broker to another on the console's page, as a user with a keyboard does: preview, pause, and the way back.
//
//   node scaling.js URL TOPIC FROM TO
//
// The topic has three messages on FROM that nobody consumes. The page's clock runs ten times as fast, so that it does not wait 35 s for clients.
"use strict";

const assert = require("node:assert");
const { launch } = require("puppeteer-core");

const [url, topic, from, to] = process.argv.slice(2);

/** The broker's cell of the only topic that is shown. @param {string} broker */
const cell = (broker) => `main td:nth-child(${[from, to].sort().indexOf(broker) + 2})`;

/** @typedef {import("puppeteer-core").Page} Page */

/** Waits until the first element that fits has these texts. @param {Page} page @param {string} where @param {...string} texts */
async function says(page, where, ...texts) {
  const fits = (/** @type {string} */ at, /** @type {string[]} */ all) => {
    const text = document.querySelector(at)?.textContent ?? "";
    return all.every((one) => text.includes(one));
  };
  await page.waitForFunction(fits, { timeout: 20_000 }, where, texts).catch(async () => {
    assert.fail(`${where} does not say ${texts.join(", ")}: ${await page.evaluate(() => document.body.innerText)}`);
  });
}

/** Goes there and presses a key. @param {Page} page @param {string} button @param {"Enter" | "Space"} [key] */
async function press(page, button, key = "Enter") {
  await (await page.waitForSelector(button, { timeout: 20_000 }))?.focus();
  await page.keyboard.press(key);
}

/** @param {Page} page */
async function move(page) {
  await press(page, `button[aria-label="Move ${topic}"]`);
  await page.waitForSelector("dialog fieldset");
  for (const name of [from, to]) await press(page, `::-p-xpath(//dialog//label[contains(., "${name}")]/input)`, "Space");
  await says(page, `dialog tbody`, `${from}100 % 4 queues0 %`, `${to}0 % 100 % 4 queues`);
  await says(page, "dialog .facts", "Messages that stay until they are consumed: 3");
  await says(page, "dialog", "Give up read messages (0)");
  await press(page, "dialog button.main");
  await press(page, "::-p-xpath(//section//button[.='Pause'])");
  await says(page, ".move [role=status]", "paused");
  await page.reload();
  await says(page, ".move [role=status]", "paused");
  await press(page, "::-p-xpath(//section//button[.='Continue'])");
  await says(page, ".move li[aria-current]", "Consumers finish what is left 3");
  await says(page, cell(from), "leaving · 3 left");
  await says(page, cell(to), "100 % 4 queues");
}

/** @param {Page} page */
async function changeBack(page) {
  await press(page, "::-p-xpath(//section//button[starts-with(., 'Change back')])");
  await says(page, `dialog tbody`, `${from}0 % 100 % 4 queues`, `${to}100 % 4 queues0 %`);
  await press(page, "dialog button.main");
  await says(page, ".move", `Change back ${topic}`);
  await says(page, cell(from), "100 % 4 queues");
}

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 30_000 });
  try {
    const page = await browser.newPage();
    page.on("pageerror", (error) => assert.fail(String(error)));
    await page.evaluateOnNewDocument(() => {
      sessionStorage.begin ??= Date.now(); // a reload must not put the clock back
      const begin = Number(sessionStorage.begin);
      const now = Date.now;
      Date.now = () => begin + (now() - begin) * 10;
      localStorage.setItem("language", "en");
    });
    await page.goto(`${url}/#/scaling?q=${topic}`);
    await move(page);
    await changeBack(page);
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
