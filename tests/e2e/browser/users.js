// @ts-check
// An administrator creates a team's user, who is offered only what it may do, until it is locked.
//
//   node users.js URL SECRET [FOLDER]     SECRET is that of admin; the topic shop-orders and the groups shop-billing and bank-audit exist
"use strict";

const assert = require("node:assert");
const { browse, looksRight, says, submit, texts } = require("./steps");

const [url, adminSecret, folder] = process.argv.slice(2);
const SECRET = "another-long-secret";
const WITHHELD = "Your permissions do not include this";

/** @typedef {import("puppeteer-core").Page} Page */

/** Returns a page of a browser of its own. @param {Page} other @param {string} name @param {string} secret */
async function logIn(other, name, secret) {
  const page = await (await other.browser().createBrowserContext()).newPage();
  await page.setViewport({ width: 1366, height: 900 });
  await page.goto(url);
  await (await page.waitForSelector("input[name=name]"))?.type(name);
  await page.type("input[name=secret]", `${secret}\n`);
  await page.waitForSelector("header");
  return page;
}

/** @param {Page} page */
async function loginHasBothLanguages(page) {
  await page.goto(url);
  await page.waitForSelector("input[name=name]");
  await looksRight(page, "login", folder);
}

/** @param {Page} first */
async function teams(first) {
  const admin = await logIn(first, "admin", adminSecret);
  const user = (/** @type {string} */ name) => `//details[summary/strong="${name}"]`;
  await admin.goto(`${url}/#/users`);
  await submit(admin, "New user", { name: "rita", secret: SECRET, role: "reader" });
  await says(admin, "rita", "summary");
  await submit(admin, "New user", { name: "till", secret: SECRET, topics: "shop-*", groups: "shop-billing" });
  for (const name of ["till", "admin"]) await admin.locator(`::-p-xpath(${user(name)}/summary)`).click();
  assert.deepStrictEqual((await texts(admin, "table[aria-label='Permissions till'] td:first-child")).sort(), ["Group:shop-billing", "Topic:%DLQ%shop-billing", "Topic:shop-*"]);
  assert.strictEqual(await admin.$(`::-p-xpath(${user("admin")}//button[.="Lock"])`), null);
  await looksRight(admin, "users", folder);

  const rita = await logIn(first, "rita", SECRET);
  for (const place of ["users", "trash"]) {
    await rita.goto(`${url}/#/help`);
    await says(rita, "Help", "h1");
    await rita.goto(`${url}/#/${place}`);
    await says(rita, WITHHELD);
  }

  const till = await logIn(first, "till", SECRET);
  await till.goto(`${url}/#/topic?name=shop-orders`);
  await says(till, "Send a message");
  assert.deepStrictEqual(await texts(till, ".change > summary"), ["Send a message"]);
  await Promise.all([till.waitForResponse((r) => r.url().includes("rights?calls=1&group")), till.goto(`${url}/#/group?name=shop-billing`)]);
  await says(till, "Subscriptions");
  await looksRight(till, "team", folder);
  assert.deepStrictEqual(await texts(till, ".change"), []);
  await till.goto(`${url}/#/group?name=bank-audit`);
  await says(till, WITHHELD, "main > .withheld");
  assert.deepStrictEqual(await texts(till, ".tile"), []);

  await admin.locator(`::-p-xpath(${user("till")}//button[.="Lock"])`).click();
  await says(till, "Your session has ended");
}

void browse([loginHasBothLanguages, teams]);
