// @ts-check
// Pause, order, retention, purge, rate, retry policy, hand-over and lanes on the console's pages, as a user changes them.
//
//   node controls.js URL TOPIC GROUP [FOLDER]      the group has two consumers of the topic; pictures go to the folder
"use strict";

const assert = require("node:assert");
const { source } = require("axe-core");
const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

const [url, topic, group, folder] = process.argv.slice(2);
const lane = `${group}_${"canary_".repeat(8)}lane`;
const markup = "<img/src/onerror>";

/** @typedef {import("puppeteer-core").Page} Page */

/** @param {string} call @param {object} [body] @returns {Promise<any>} */
async function api(call, body) {
  const answer = await fetch(`${url}/api/${call}`, body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${call}: ${await answer.clone().text()}`);
  return answer.json();
}

/** @param {Page} page @param {string} where @param {...string} texts */
async function says(page, where, ...texts) {
  const has = (/** @type {string} */ at, /** @type {string[]} */ all) => all.every((one) => (document.querySelector(at)?.textContent ?? "").includes(one));
  await page.waitForFunction(has, { timeout: 40_000 }, where, texts).catch(async () => {
    assert.fail(`${where} does not say ${texts.join(", ")}: ${await page.evaluate(() => document.body.innerText)}`);
  });
}

/** @param {Page} page @param {string} name */
async function picture(page, name) {
  if (folder) await page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
}

/** Opens only this form, fills it, and asks for the preview. @param {Page} page @param {string} title @param {Record<string, string | boolean>} values */
async function fill(page, title, values) {
  await page.$$eval("details.change", (all) => all.forEach((one) => one.removeAttribute("open")));
  await (await page.waitForSelector(`::-p-xpath(//summary[.="${title}"])`, { timeout: 40_000 }))?.click();
  for (const [name, value] of Object.entries(values)) {
    await page.$eval(`.change[open] [name="${name}"]`, (field, to) => Object.assign(field, typeof to === "boolean" ? { checked: to } : { value: to }), value);
  }
  await page.click(".change[open] > div > form button");
}

/** @param {Page} page @param {string} title @param {Record<string, string | boolean>} values @param {string} [outcome] */
async function change(page, title, values, outcome = "Changed") {
  await fill(page, title, values);
  await (await page.waitForSelector(".change[open] .preview form button"))?.click();
  await says(page, ".change[open] > div > p", outcome);
}

/** @param {Page} page */
async function order(page) {
  const name = `${topic}_ordered`;
  const state = async () => {
    const { ordered, routes: [{ writeQueues, readQueues }] } = await api(`topic?name=${name}`);
    return [ordered, writeQueues, readQueues];
  };
  await page.goto(`${url}/#/topics?q=${name}`);
  await fill(page, "New topic", { name, queues: "4", ordered: true });
  await says(page, "table[aria-label=Topics]", `${name} ordered`);
  await picture(page, "topics");
  await page.goto(`${url}/#/topic?name=${name}`);
  await says(page, "h1", `${name} ordered`);
  assert.strictEqual(await page.$("::-p-xpath(//summary[.='Pause'])"), null);
  await fill(page, "Change topic", { writeQueues: "8" });
  await says(page, ".preview [role=alert]", "Warning", "keys");
  await picture(page, "warning");
  assert.deepStrictEqual(await state(), [true, 4, 4]);
  await page.click(".preview button.danger");
  await says(page, ".change[open] .good", "Changed");
  assert.deepStrictEqual(await state(), [true, 8, 8]);
  await change(page, "Change topic", { ordered: false });
  await page.waitForSelector("h1 .badge", { hidden: true });
  assert.deepStrictEqual(await state(), [false, 8, 8]);

  // Once the topic is in use, its new queues are readable first.
  await api("message/send", { topic: name, body: "first" });
  await page.evaluate("{ const later = setTimeout; window.setTimeout = (call, ms) => later(call, ms === 1000 ? 300 : ms); }");
  await fill(page, "Change topic", { writeQueues: "9" });
  await (await page.waitForSelector(".change[open] .preview form button"))?.click();
  await says(page, ".change[open] [role=timer]", "Keep this page open");
  assert.deepStrictEqual(await state(), [false, 8, 9]);
  await says(page, ".change[open] .good", "Changed");
  assert.deepStrictEqual(await state(), [false, 9, 9]);
  await page.reload();
}

/** @param {Page} page */
async function pause(page) {
  for (const [kind, name, call] of [["topic", topic, "topic"], ["group", group, "group/settings"]]) {
    await page.goto(`${url}/#/${kind}?name=${name}`);
    await says(page, "main", `Delete ${kind}`);
    await change(page, "Pause", {}, "Paused");
    await says(page, "h1", `${name} paused`);
    await picture(page, `paused-${kind}`);
    await page.goto(`${url}/#/${kind}s?q=${name}`);
    await says(page, "table", `${name} paused`);
    await picture(page, `paused-${kind}s`);
    await page.goto(`${url}/#/${kind}?name=${name}`);
    await change(page, "Resume", {}, "Resumed");
    await page.waitForSelector("h1 .badge", { hidden: true });
    assert.strictEqual((await api(`${call}?name=${name}`)).paused, false);
  }
}

/** @param {Page} page */
async function retention(page) {
  await page.goto(`${url}/#/topic?name=${topic}`);
  const attributes = async () => (await api(`topic?name=${topic}`)).attributes;
  await says(page, "main > .facts", "Retention: 3 days (default)");
  assert.deepStrictEqual(await page.$$eval("input[name=retention]", (all) => all.map((one) => one.placeholder)), ["Default: 3 days"]);
  await fill(page, "Change retention", { retention: "30" });
  await says(page, ".change[open] .alarm", "Not a time such as");
  await change(page, "Change retention", { retention: "90m" });
  await says(page, "main > .facts", "Retention: 90 minutes");
  assert.deepStrictEqual(await attributes(), { "expire.after": "5400" });
  await change(page, "Change retention", { retention: "36h" });
  await says(page, "main > .facts", "Retention: 36 hours");
  assert.deepStrictEqual(await attributes(), { "reserve.time": "36", "reserve.applied": "36" });
  await change(page, "Change retention", { retention: "" });
  await says(page, "main > .facts", "Retention: 3 days (default)");
  assert.deepStrictEqual(await attributes(), {});
}

/** @param {Page} page */
async function purge(page) {
  const stored = async () => (await api(`topics?q=${topic}`)).items[0].messages;
  for (const body of ["a", "b", "c"]) await api("message/send", { topic, body });
  await new Promise((done) => setTimeout(done, 1100));
  await fill(page, "Change retention", { retention: "1s" });
  await says(page, ".preview .facts", "Messages to delete: 3");
  await page.click("::-p-xpath(//button[.='Back'])");
  await fill(page, "Purge messages", { all: "false" });
  await says(page, ".preview .facts", "Messages to delete: 0");
  await page.click("::-p-xpath(//button[.='Back'])");
  await fill(page, "Purge messages", { all: "true" });
  await says(page, ".preview .facts", "Messages to delete: 3", group);
  await page.waitForSelector(".preview button.danger[disabled]");
  assert.strictEqual(await stored(), 3);
  await page.type(".preview input", `${topic}\n`);
  await says(page, ".change[open] .good", "Messages deleted: 3");
  assert.strictEqual(await stored(), 0);
}

/** @param {Page} page */
async function rate(page) {
  await page.goto(`${url}/#/group?name=${group}`);
  await fill(page, "Change rate limit", { "consume.rate": markup });
  await says(page, ".change[open] .alarm", markup);
  await change(page, "Change rate limit", { "consume.rate": "1/h", "consume.window": "64" });
  await fill(page, "Change retry policy", { next: "soon" });
  await says(page, ".change[open] .alarm", "Not a number of seconds above 0: soon");
  await change(page, "Change retry policy", { next: "1.5, 10" });
  await says(page, "main > .facts", "Rate limit: 1/h", "(messages per queue): 64", "Retry delays (seconds): 1.5, 10");
  assert.ok((await api(`group/settings?name=${group}`)).retryPolicyForPulls);
  let id = "";
  for (let i = 0; i < 20; i++) id = (await api("message/send", { topic, body: "held" })).id;
  await says(page, "main", "Held back by the rate limit");
  await page.goto(`${url}/#/messages?topic=${topic}&id=${id}`);
  await (await page.waitForSelector("::-p-xpath(//summary[.='Consumer groups'])"))?.click();
  await says(page, "main", "Held back by the rate limit");
  await page.goto(`${url}/#/group?name=${group}`);
  await change(page, "Change rate limit", { "consume.rate": "1000" });
}

/** @param {Page} page */
async function handover(page) {
  const retired = async () => (await api(`group/settings?name=${group}`)).retired.length;
  await change(page, "Change hand-over", { "handover.limit": "5" }, "handover=calm");
  await change(page, "Change hand-over", { "handover": "calm" });
  await change(page, "Retire a member", {});
  await says(page, "table[aria-label=Clients]", "Retired: can stop", "Active");
  await change(page, "Undo a retirement", {}, "");
  await page.waitForFunction(() => !document.body.innerText.includes("Retired: can stop"));
  assert.strictEqual(await retired(), 0);
  await change(page, "Retire a member", {});
}

/** @param {Page} page */
async function lanes(page) {
  await fill(page, "New lane", { "name": "shown_group", "lane.percent": "1" });
  await says(page, ".preview", "This group exists");
  await page.click("::-p-xpath(//button[.='Back'])");
  await change(page, "New lane", { "name": lane, "lane.percent": "101" }, "lane.percent");
  await change(page, "New lane", { "lane.percent": "", "lane.property": "env", "lane.value": markup });
  await says(page, "table[aria-label=Lanes]", lane, `env = ${markup}`, "Lane is closed");
  await page.click("table[aria-label=Lanes] a");
  await says(page, "h1", lane);
  await change(page, "Change lane", { "lane.percent": "5" });
  await says(page, "main", `Lane of ${group}: env = ${markup}, 5 %`);
  assert.strictEqual(await page.$("main img"), null);
}

/** With all forms open, nothing is wider than the window, and axe-core finds nothing. @param {Page} page */
async function looksRight(page) {
  for (const [language, width] of /** @type {const} */ ([["en", 1366], ["zh", 390]])) {
    await page.setViewport({ width, height: 800 });
    await page.evaluate((chosen) => localStorage.setItem("language", chosen), language);
    for (const [i, place] of [`topic?name=${topic}`, `group?name=${group}`, `group?name=${lane}`].entries()) {
      await page.goto(`${url}/#/${place}`);
      await page.reload({ waitUntil: "networkidle0" });
      await picture(page, `${width}-${i}`);
      await page.$$eval("details.change", (all) => all.forEach((one) => one.setAttribute("open", "")));
      await picture(page, `${width}-${i}-open`);
      await fits(page, place);
      await page.evaluate(source);
      const { violations } = await page.evaluate("axe.run()");
      assert.deepStrictEqual(violations.map((/** @type {{ id: string }} */ one) => `${place}: ${one.id}`), []);
    }
  }
}

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 60_000 });
  try {
    const page = await browser.newPage();
    page.on("pageerror", (error) => assert.fail(String(error)));
    await page.setViewport({ width: 1366, height: 800 });
    await page.setBypassCSP(true); // for axe-core
    const parts = process.env["CONTROLS"] === "pause" ? [order, pause] : [retention, purge, rate, handover, lanes, looksRight];
    for (const part of parts) await part(page);
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
