// @ts-check
// A list is complete or says that it is not, and the page of what was deleted offers nothing.
//
//   node complete.js URL [FOLDER]         the folder gets pictures
"use strict";

const assert = require("node:assert");
const { browse, looksRight, says, submit, texts } = require("./steps");

const [url, folder] = process.argv.slice(2);
const name = "complete";

/** @typedef {import("puppeteer-core").Page} Page */

/** @param {string} call @param {object} body */
async function change(call, body) {
  const response = await fetch(`${url}/api/${call}`, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  assert.ok(response.ok, `${call}: ${await response.text()}`);
}

/** @param {string} body @param {object} [more] */
const send = (body, more) => change("message/send", { topic: name, body, ...more });

/** @param {Page} page */
async function catchesUp(page) {
  await page.goto(`${url}/#/tail?topic=${name}`);
  await says(page, "This topic does not exist");
  await looksRight(page, "live", folder);
  await change("topic/create", { name, queues: 2 });
  await send("1");
  await says(page, "1 received");
  await page.locator("::-p-xpath(//button[.='Pause'])").click();
  await says(page, "paused");
  for (const body of ["2", "3", "4", "5"]) await send(body);
  await page.locator("::-p-xpath(//button[.='Continue'])").click();
  await says(page, "5 received");
}

/** @param {Page} page */
async function pagesToTheEnd(page) {
  const bodies = [];
  await page.goto(`${url}/#/messages?topic=${name}&size=2`);
  for (let more = true; more; ) {
    const first = await page.waitForSelector("details.message");
    bodies.push(...await texts(page, ".snippet, details.message pre"));
    const link = await page.$("::-p-xpath(//a[.='More messages'])");
    more = link !== null;
    await link?.click();
    if (more) await page.waitForFunction((one) => !one?.isConnected, {}, first);
  }
  assert.deepStrictEqual(bodies.sort(), ["1", "2", "3", "4", "5"]);
}

/** @param {Page} page */
async function searchesAgain(page) {
  for (const [place, nothing, found] of [["messages", "No messages found", "Not in its queue yet"], ["delayed", "No delayed messages found", "Cancel delivery"]]) {
    await page.goto(`${url}/#/${place}?topic=${name}&key=${place}`);
    await says(page, nothing);
    await send("later", { key: place, delay: "1h" });
    await page.click("form[role=search] > button");
    await says(page, found);
    await looksRight(page, place, folder);
  }
}

/** @param {Page} page */
async function loadsInTheBackground(page) {
  await page.evaluate(() => Object.defineProperty(document, "hidden", { value: true }));
  await page.goto(`${url}/#/messages?topic=${name}`);
  await page.waitForSelector("details.message");
  await page.reload();
}

/** @param {Page} page */
async function explainsDeadLetters(page) {
  await change("group/create", { name });
  await page.goto(`${url}/#/dead?group=${name}`);
  await says(page, "This group has no dead letters");
  assert.deepStrictEqual(await texts(page, ".alarm"), []);
  await change("topic/create", { name: `%DLQ%${name}` });
  await change("message/send", { topic: `%DLQ%${name}`, body: "word ".repeat(21_000) });
  await page.reload();
  await says(page, "A body of more than 64 KiB cannot be edited");
  await looksRight(page, "dead", folder);
  await page.locator("::-p-xpath(//button[.='Load all'])").click();
  await page.waitForFunction(() => document.querySelector("pre")?.textContent?.length === 105_000);
}

/** @param {Page} page */
async function deletes(page) {
  await change("group/reset", { group: name, topic: name, time: 0 });
  await page.goto(`${url}/#/topic?name=${name}`);
  await submit(page, "Purge messages", { all: "true" });
  for (const text of [`unread messages: ${name} 5`, "This cannot be undone"]) await says(page, text, ".preview");
  await looksRight(page, "purge", folder);
  await submit(page, "Delete topic", {});
  await says(page, "in the trash", ".change[open] .preview");
  await page.type(".change[open] .preview input", `${name}\n`);
  await says(page, "This topic does not exist");
  assert.deepStrictEqual(await texts(page, "main form, .alarm"), []);
  await looksRight(page, "deleted", folder);
  await page.locator("::-p-xpath(//main//a[.='Discards'])").click();
  await says(page, "5", "td[data-title=Messages]");
  await looksRight(page, "discards", folder);

  await page.goto(`${url}/#/group?name=${name}`);
  await submit(page, "Delete group", {});
  await (await page.waitForSelector(".preview input"))?.type(`${name}\n`);
  await says(page, "This group does not exist");
  assert.deepStrictEqual(await texts(page, "main form, .alarm"), []);
}

/** @param {Page} page */
async function findsHelpInChinese(page) {
  for (const words of ["死信队列", "重试", "限速", "重置位点", "备份"]) {
    await page.goto(`${url}/#/help?q=${words}`);
    await page.waitForFunction((typed) => document.querySelector("input")?.value === typed, {}, words);
    assert.ok(await page.$(".contents li"), words);
  }
}

void browse([catchesUp, pagesToTheEnd, searchesAgain, loadsInTheBackground, explainsDeadLetters, deletes, findsHelpInChinese]);
