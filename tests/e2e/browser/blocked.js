// @ts-check
// Skips the message that blocks an ordered queue, and resends the dead letter.
//
//   node blocked.js URL GROUP [FOLDER]       a queue of the group is blocked; FOLDER gets pictures
"use strict";

const assert = require("node:assert");
const { launch } = require("puppeteer-core");

const [url, group, pictures] = process.argv.slice(2);

async function main() {
  const browser = await launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"], protocolTimeout: 60_000 });
  try {
    const page = await browser.newPage();
    page.on("pageerror", (error) => assert.fail(String(error)));
    await page.setViewport({ width: 1366, height: 900 });
    /** @param {string} title */
    const button = (title) => page.waitForSelector(`::-p-xpath(//button[.='${title}'])`);
    /** @param {string} name */
    const picture = async (name) => pictures !== undefined && page.screenshot({ path: `${pictures}/${name}.png` });

    await page.goto(`${url}/#/group?name=${group}`);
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
    await button("Resend all shown: 0 …");
    await picture("resent");
  } finally {
    await browser.close();
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
