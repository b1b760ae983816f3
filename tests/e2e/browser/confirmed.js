// @ts-check
// What is done is what was confirmed, and a double click does it once.
//
//   node confirmed.js URL
"use strict";

const assert = require("node:assert");
const { launch } = require("puppeteer-core");

const [url] = process.argv.slice(2);
const name = "confirmed";

/** @param {string} call @param {object} [body] */
async function api(call, body) {
  const response = await fetch(`${url}/api/${call}`, body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  assert.ok(response.ok, `${call}: ${await response.clone().text()}`);
  return response.json();
}

/** @param {string} topic */
async function bodies(topic) {
  return (await api(`messages?topic=${encodeURIComponent(topic)}`)).items.map((/** @type {{ text: string }} */ m) => m.text).sort();
}

/** Opens a collapsed form, and returns it. @param {import("puppeteer-core").Page} page @param {string} title */
async function open(page, title) {
  const form = await page.waitForSelector(`::-p-xpath(//details[summary="${title}"])`);
  assert.ok(form);
  await (await form.$("summary"))?.click();
  return form;
}

/** The second click comes when the change is done. @param {import("puppeteer-core").Page} page */
async function sendsOnce(page) {
  const form = await open(page, "Send a message");
  let sends = 0;
  page.on("request", (request) => (sends += Number(request.url().endsWith("message/send"))));
  await (await form.$("textarea[name=body]"))?.type("old");
  await (await form.$("button"))?.click();
  await form.waitForSelector("p[role=status]");
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await page.evaluate(() => fetch("/api/session"));
  assert.strictEqual(sends, 1);
}

/** @param {import("puppeteer-core").Page} page */
async function purgesItsPreview(page) {
  const form = await open(page, "Purge messages");
  await (await form.$("select"))?.select("true");
  await (await form.$("button"))?.click();
  await (await form.waitForSelector(".preview input"))?.type(name);
  await api("message/send", { topic: name, body: "new" });
  await (await form.$(".preview button.danger"))?.click();
  await form.waitForSelector("p[role=status]");
  assert.deepStrictEqual(await bodies(name), ["new"]);
}

/** @param {import("puppeteer-core").Page} page */
async function resendsItsBody(page) {
  await api("message/send", { topic: `%DLQ%${name}`, body: "v1", properties: { RETRY_TOPIC: name } });
  await page.goto(`${url}/#/dead?group=${name}`);
  const body = await page.waitForSelector("section textarea[name=body]", { visible: true });
  assert.ok(body);
  await body.evaluate((area) => (area.value = ""));
  assert.ok(await body.evaluate((area) => area.validity.valueMissing), "an emptied body is not replaced by the old one");
  await body.type("v2");
  const [response] = await Promise.all([page.waitForResponse((r) => r.url().endsWith("dead-letter/resend")), page.click("section:has(textarea) form button")]);
  assert.strictEqual(JSON.parse((await response.request().fetchPostData()) ?? "").offset, 0);
  assert.deepStrictEqual(await bodies(`%RETRY%${name}`), ["v2"]);
}

async function main() {
  await api("group/create", { name });
  for (const topic of [name, `%DLQ%${name}`, `%RETRY%${name}`]) await api("topic/create", { name: topic });
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 120_000 });
  try {
    const page = await browser.newPage();
    await page.setViewport({ width: 1366, height: 900 });
    await page.goto(`${url}/#/topic?name=${name}`);
    await sendsOnce(page);
    await purgesItsPreview(page);
    await resendsItsBody(page);
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
