// Names, words, codes and notes as people type them. With CUSTOS_SCREENSHOTS=DIR, it saves pictures there.

import assert from 'node:assert/strict';
import fs from 'node:fs';

import {
  IN_CASE, custos, inspect, isLong, launch, newPage, origin, registerAgency, screenshots, signIn, startServer, step, upload, words,
} from './harness.mjs';

await startServer();
const [browser] = await Promise.all([launch(), registerAgency()]);
// A page lists only the first thousand persons.
const others = Array.from({ length: isLong ? 1000 : 1 }, (_, at) => `a${at},Other,officer,market,${500_000 + at},,yes`);
fs.writeFileSync('persons.csv', ['id,title,role,unit,certificate_no,clearance,active', ...others,
  'tang.yi,唐一,officer,market,007711,,yes', 'tang.yiming,唐一鸣,officer,market,007712,,yes'].join('\n'));
await custos('developer', words('import persons persons.csv'));
await custos('developer', words('case open empty --case-type penalty --unit market --custodian li.na'));
const item = await upload('persons.csv', IN_CASE, words('--officer 007711 --location 南门市场 --captured-at 2026-04-17T12:00:00Z'));
const page = await signIn(browser, 'li.na');
const result = page.locator(`main a[href="/evidence/${item}"]`).first();

/** @param {Record<string, string>} fields */
const search = (fields) => page.goto(`${origin}/search?${new URLSearchParams(fields)}`);

await step('other spellings find the item', async () => {
  for (const fields of [{ officer: '唐\u3000一' }, { officer: '００７７１１' }, { text: '南门，市场' }, { since: '2026年4月', until: '2026.4.17' }]) {
    await search(fields);
    await result.waitFor();
  }
  await page.goto(`${origin}/statistics?officer=唐`);
  await page.getByText('is the name of several officers').waitFor();
});

for (const [language, texts] of Object.entries({
  en: { several: 'fits several officers', incomplete: 'incomplete evidence ID', none: 'covers no evidence', one: 'covers 1 item', long: 'too long' },
  zh: { several: '多名执法人员', incomplete: '不完整的证据编号', none: '未涵盖任何', one: '涵盖 1 份证据', long: '内容过长' },
}).slice(isLong || screenshots ? 0 : 1)) {
  await page.context().addCookies([{ name: 'custos-language', value: language, url: origin }]);
  /** @param {keyof typeof texts} name */
  const expectText = async (name, scope = page) => {
    await scope.getByText(texts[name]).waitFor();
    if (screenshots) await page.screenshot({ path: `${screenshots}/typing-${name}-${language}.png`, caret: 'initial' });
  };

  await step(`an empty result is explained (${language})`, async () => {
    await search({ text: item.slice(0, 8), officer: '7711' });
    await expectText('incomplete');
    await search({ officer: '唐' });
    await expectText('several');
    if (isLong) await inspect(page, 'search-hints');
    await page.getByRole('link', { name: '007711 (唐一)' }).click();
    await result.waitFor();
  });

  await step(`a hold says what it covers (${language})`, async () => {
    for (const [id, name] of [['empty', 'none'], ['2026-0417', 'one']]) {
      await page.goto(`${origin}/case?id=${id}`);
      await page.locator('[data-opens=hold]').click();
      await page.locator('#hold select').selectOption('complaint');
      await Promise.all([expectText(name), page.locator('#hold .primary').click()]);
    }
    await page.locator('#holds a').first().click();
    await page.locator('#filters [name=hold]:checked').waitFor();
    await result.waitFor();
  });

  await step(`a note is too long, and is not lost (${language})`, async () => {
    for (const length of [2000, 4000]) {
      await page.goto(`${origin}/evidence/${item}`);
      const form = page.locator('form[data-action=note]');
      await form.locator('[name=text]').fill('记'.repeat(length));
      await form.evaluate((/** @type {HTMLFormElement} */ it) => it.requestSubmit());
      await expectText('long', form);
      assert.equal((await form.locator('[name=text]').inputValue()).length, length);
    }
  });
}

await step('a note that is begun before the player has loaded is saved', async () => {
  const slow = await signIn(browser, 'li.na');
  let release;
  const released = new Promise((resolve) => { release = resolve; });
  await slow.route('**/player.js', (route) => released.then(() => route.continue()));
  await slow.goto(`${origin}/evidence/${item}`, { waitUntil: 'commit' });
  await slow.locator('#note [name=text]').fill('begun early');
  release();
  await slow.locator('#purpose').waitFor();
  await slow.keyboard.press('Enter');
  await slow.locator('#notes').getByText('begun early').waitFor();
  await slow.close();
});

await step('an open page works on after a clock was set', async () => {
  await page.goto(`${origin}/evidence/${item}`);
  await page.evaluate(() => {
    const { now } = Date;
    Date.now = () => now() - 7_200_000;
  });
  await page.locator('#note [name=text]').fill('two hours off');
  await page.keyboard.press('Enter');
  await page.locator('#notes').getByText('two hours off').waitFor();
});

await step('the code of a link can have full-width characters', async () => {
  const { id } = await custos('li.na', words(`grant apply --scope view --purpose p --evidence ${item} --for Wei --relationship party`));
  await custos('wu.gang', words(`grant approve ${id} --reason r`));
  const { url, code } = await custos('li.na', words(`link create ${item} --grant ${id} --purpose p`));
  const party = await newPage(browser);
  await party.goto(url);
  await party.getByLabel('Code').fill(String.fromCharCode(...[...code].map((it) => it.charCodeAt(0) + 0xfee0)));
  await party.keyboard.press('Enter');
  await party.locator('#player').waitFor();
});

await browser.close();
process.exit(0);
