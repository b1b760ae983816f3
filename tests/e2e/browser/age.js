// @ts-check
// A page whose server hangs shows the age of its data, until the server responds again.
//
//   node age.js URL [PICTURE]
"use strict";

const { launch } = require("puppeteer-core");
const { fits } = require("./fits");

const [url, picture] = process.argv.slice(2);
const AGE = "main > p.alarm > span[role=alert]";

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 120_000 });
  try {
    const page = await browser.newPage();
    await page.setViewport({ width: 390, height: 900 });
    await page.goto(url);
    await page.waitForSelector("main h1");
    /** @type {import("puppeteer-core").HTTPRequest[]} */
    const held = [];
    let hangs = true;
    page.on("request", (request) => void (hangs ? held.push(request) : request.continue()));
    await page.setRequestInterception(true);
    await page.waitForSelector(AGE, { timeout: 60_000 });
    await page.waitForSelector(".health[data-kind=well]", { hidden: true });
    await fits(page, "age");
    if (picture) await page.screenshot({ path: picture });
    hangs = false;
    for (const request of held) await request.continue();
    await page.waitForSelector(AGE, { hidden: true, timeout: 60_000 });
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
