// @ts-check
// Finds the message that blocks an ordered queue, skips it, and resends the dead letter.
//
//   node blocked.js URL GROUP [FOLDER]       the group is blocked in the topic of the same name; FOLDER gets pictures
"use strict";

const assert = require("node:assert");
const { source } = require("axe-core");
const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

const [url, group, pictures] = process.argv.slice(2);

const kinds = [
  { language: "zh", theme: "dark", width: 390, blocked: "已阻塞", begins: `消费组 ${group} `, dangers: ["跳过全部堆积", "删除消费组"] },
  { language: "en", theme: "light", width: 1366, blocked: "blocked", begins: `consumer group ${group} `, dangers: ["Skip all waiting messages", "Delete group"] },
];

/** Each page that has the group says that it is blocked, and the finding leads to its page. @param {import("puppeteer-core").Page} page @param {typeof kinds[number]} kind */
async function find(page, { language, theme, width, blocked, begins, dangers }) {
  /** @param {string} name @param {string} path */
  const shows = async (name, path) => {
    await page.waitForSelector(`::-p-xpath(${path})`);
    if (pictures !== undefined) await page.screenshot({ path: `${pictures}/blocked-${name}-${language}.png`, fullPage: true });
    await fits(page, name);
    const { violations } = await page.evaluate("axe.run()");
    assert.deepStrictEqual(violations.map((/** @type {{ id: string }} */ one) => `${name}: ${one.id}`), []);
  };
  await page.setViewport({ width, height: 900 });
  await page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: theme }]);
  await page.goto(`${url}/#/groups?q=${group}`);
  await page.evaluate((chosen) => localStorage.setItem("language", chosen), language);
  await page.reload();
  await page.evaluate(source);
  await shows("groups", `//td//small[.='${blocked}']`);
  await page.goto(`${url}/#/topic?name=${group}`);
  await shows("topic", `//*[@class='flow']//*[@class='blocked'][contains(., '${blocked}')]`);
  await page.goto(`${url}/#/overview`);
  await page.waitForSelector(".health[data-kind=problem]");
  await (await page.$(".health > button"))?.click();
  const finding = `//*[strong[starts-with(., '${begins}')]][span/code[starts-with(., 'crocket skip group ${group} --id ')]]`;
  await shows("overview", finding);
  await page.click(`::-p-xpath(${finding}/a)`);
  await shows("group", `//h1[contains(., '${group} ${blocked}')]`);
  assert.deepStrictEqual(await page.$$eval(".danger > summary", (all) => all.map((one) => one.textContent)), dangers);
}

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 60_000 });
  try {
    const page = await browser.newPage();
    page.on("pageerror", (error) => assert.fail(String(error)));
    await page.setBypassCSP(true); // for axe-core
    /** @param {string} title */
    const button = (title) => page.waitForSelector(`::-p-xpath(//button[.='${title}'])`);
    /** @param {string} name */
    const picture = async (name) => pictures !== undefined && page.screenshot({ path: `${pictures}/${name}.png` });

    for (const kind of kinds) await find(page, kind);
    await (await button("Make it a dead letter …"))?.click();
    const confirm = await button("Make it a dead letter");
    await picture("blocked");
    await confirm?.click();
    await page.waitForSelector("main a[href*='dead?group']");

    // The page gets a body with CRLF, which the text area changes.
    await page.evaluate(() => {
      const { fetch } = window;
      window.fetch = async (...request) => {
        const response = await fetch(...request);
        return new Response((await response.text()).replace('"text":"poison"', '"text":"poi\\r\\nson"'), response);
      };
    });
    await page.goto(`${url}/#/dead?group=${group}`);
    const resend = await button("Resend to the group");
    assert.strictEqual(await page.$eval("textarea", (area) => area.value), "poi\nson");
    const [response] = await Promise.all([page.waitForResponse((r) => r.url().endsWith("dead-letter/resend")), resend?.click()]);
    assert.ok(response.ok());
    assert.strictEqual(JSON.parse(response.request().postData() ?? "").body, undefined);

    await page.reload();
    await button("Resend once more");
    await page.waitForSelector("::-p-text(Waiting: 0)");
    await picture("resent");
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
