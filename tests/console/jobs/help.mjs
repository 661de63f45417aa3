// The guides inside the console.

import assert from 'node:assert/strict';
import { extra } from './list.mjs';
import { click } from './office.mjs';

extra('a screen links to its help, which needs no sign-in', async (office) => {
  const custodian = await office.as('custodian', '/grants');
  const url = await custodian.getByRole('link', { name: '帮助', exact: true }).getAttribute('href');
  const page = await office.visitor({ viewport: { width: 390, height: 844 } });
  await page.goto(url);
  assert.equal(await page.locator(':target').innerText(), '向法院移交案件');
  assert(await page.locator('article img').first().evaluate((/** @type {HTMLImageElement} */ it) => it.naturalWidth > 0));
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  await click(page, 'English');
  await page.getByRole('heading', { name: 'Hand a case to a court' }).waitFor();
  assert.equal((await page.goto('/help/nothing')).status(), 404);
});
