// @ts-check
"use strict";

const assert = require("node:assert");

/** Nothing is wider than the window. On a laptop no table needs scrolling, either. @param {import("puppeteer-core").Page} page @param {string} place */
exports.fits = async function (page, place) {
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${place} is wider than the window`);
  if ((page.viewport()?.width ?? 0) < 1366) return;
  const cut = await page.$$eval(".scroll", (all) => all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => `${one.ariaLabel}: ${one.scrollWidth} > ${one.clientWidth}`));
  assert.deepStrictEqual(cut, [], `${place} has tables that are cut off: ${cut.join("; ")}`);
};
