// @ts-check
// What a user does on any page.
"use strict";

const assert = require("node:assert");
const { source } = require("axe-core");
const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

/** @typedef {import("puppeteer-core").Page} Page */

/** Waits until the page has this text. @param {Page} page @param {string} text @param {string} [where] */
async function says(page, text, where = "body") {
  const has = (/** @type {string} */ at, /** @type {string} */ one) => [...document.querySelectorAll(at)].some((part) => part.textContent?.includes(one));
  await page.waitForFunction(has, { timeout: 60_000, polling: 50 }, where, text).catch(async () => {
    assert.fail(`${page.url()} does not say ${text}: ${await page.evaluate(() => document.body.innerText)}`);
  });
}

/** @param {Page} page @param {string} selector */
const texts = (page, selector) => page.$$eval(selector, (all) => all.map((one) => one.textContent ?? ""));

/** Opens only this form, fills it, and sends it. @param {Page} page @param {string} title @param {Record<string, string>} values */
async function submit(page, title, values) {
  await page.$$eval("details.change", (all) => all.forEach((one) => one.removeAttribute("open")));
  await page.locator(`::-p-xpath(//summary[.="${title}"])`).click();
  for (const [name, value] of Object.entries(values)) await page.$eval(`.change[open] [name="${name}"]`, (field, to) => Object.assign(field, { value: to }), value);
  await page.click(".change[open] > div > form button");
}

/** Judges the page as it is in English on a desktop, and in Chinese on a phone. @param {Page} page @param {string} name @param {string} [folder] gets pictures */
async function looksRight(page, name, folder) {
  for (const [other, width] of /** @type {const} */ ([["zh", 1366], ["en", 390]])) {
    await page.setViewport({ width, height: 900 });
    if (folder) await page.screenshot({ path: `${folder}/${name}-${width}.png`, fullPage: true });
    await fits(page, name);
    if (width === 390) {
      await page.evaluate(source);
      const { violations } = await page.evaluate("axe.run()");
      assert.deepStrictEqual(violations.map((/** @type {{ id: string }} */ one) => `${name}: ${one.id}`), []);
    }
    await page.$eval(`button[lang=${other}]`, (button) => button.click());
    await page.waitForSelector(`button[lang=${other}]`, { hidden: true });
  }
  await page.setViewport({ width: 1366, height: 900 });
}

/** Runs the parts one after the other on one page. @param {((page: Page) => Promise<void>)[]} parts */
async function browse(parts) {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 120_000 });
  try {
    const page = await browser.newPage();
    page.on("pageerror", (error) => assert.fail(String(error)));
    await page.setViewport({ width: 1366, height: 900 });
    await page.setBypassCSP(true); // for axe-core
    for (const part of parts) await part(page);
  } catch (error) {
    console.error(error);
    process.exitCode = 1;
  } finally {
    await browser.close();
  }
}

module.exports = { browse, looksRight, says, submit, texts };
