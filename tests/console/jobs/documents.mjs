// Photos, documents and clips, for the staff and for external parties.

import assert from 'node:assert/strict';
import { ffmpeg, until, words } from '../harness.mjs';
import { download, file, granted, sharedWithParty } from './granting.mjs';
import { bug, extra, job } from './list.mjs';
import { AGENCY, click } from './office.mjs';

/** @typedef {import('./office.mjs').Office} Office */
/** @typedef {import('./office.mjs').Page} Page */

/**
 * Returns a PDF with one green page.
 * @param {string} script runs when it opens
 */
function pdf(script = '') {
  const drawing = '0 1 0 rg 0 0 600 800 re f';
  const objects = [
    `<< /Type /Catalog /Pages 2 0 R /OpenAction << /S /JavaScript /JS (${script}) >> >>`,
    '<< /Type /Pages /Kids [3 0 R] /Count 1 >>',
    '<< /Type /Page /Parent 2 0 R /MediaBox [0 0 600 800] /Contents 4 0 R >>',
    `<< /Length ${drawing.length} >>\nstream\n${drawing}\nendstream`,
  ];
  let [text, table] = ['%PDF-1.4\n', 'xref\n0 5\n0000000000 65535 f \n'];
  for (const [at, object] of objects.entries()) {
    table += `${String(text.length).padStart(10, '0')} 00000 n \n`;
    text += `${at + 1} 0 obj\n${object}\nendobj\n`;
  }
  return `${text}${table}trailer\n<< /Size 5 /Root 1 0 R >>\nstartxref\n${text.length}\n%%EOF\n`;
}

/** @type {(office: Office, evidence: string) => Promise<Page>} */
async function opened(office, evidence) {
  const page = await office.as('custodian', `/evidence/${evidence}`);
  await page.getByLabel('查阅用途').fill('案件办理');
  await click(page, '查阅');
  await page.locator('.screen:is([data-state=ready], [data-state=stopped])').waitFor();
  return page;
}

/** @type {(page: Page) => Promise<unknown>} */
const expectGreenPage = (page) => until('the page of the PDF is drawn', async () => {
  await page.locator('.picture').screenshot({ path: 'document.png', caret: 'initial' });
  const [red, green] = await ffmpeg(words('-i document.png -vf crop=2:2 -pix_fmt rgb24 -f rawvideo -'));
  return green - red > 200;
});

job('shared-clip', async (office) => {
  const [evidence] = await office.upload('custodian', office.video());
  const grant = await granted(office, { evidence, scope: 'view', start: '0', end: '0.5', external: '1', name: '魏明', relationship: '当事人' });
  const sender = await office.as('custodian', `/grants/${grant}`);
  await click(sender, '生成链接');
  const field = (/** @type {string} */ name) => sender.getByRole('dialog').getByRole('textbox', { name }).inputValue();
  const page = await office.visitor();
  await page.goto(await field('链接'));
  await page.getByRole('heading', { name: `${AGENCY}向您分享` }).waitFor();
  await office.inspect(page, 'shared-code');
  await page.getByLabel('提取码').fill(await field('提取码'));
  await click(page, '打开');
  await page.locator('.screen[data-state=ready][data-verified=true]').waitFor();
  await page.getByRole('heading', { name: AGENCY }).waitFor();
  await office.inspect(page, 'shared-clip');
});

bug(1, async (office) => {
  const [evidence] = await office.upload('custodian', file('台账.xlsx', '台账'));
  const page = await sharedWithParty(office, evidence);
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme });
    const [text, ground] = await page.getByRole('link', { name: '下载文件' }).evaluate((/** @type {Element} */ it) =>
      [getComputedStyle(it).color, getComputedStyle(it).backgroundColor].map((colour) => Number(colour.split(',')[1])));
    assert(Math.abs(text - ground) > 150, `${text} on ${ground}`);
  }
  assert.doesNotMatch(await page.locator('main').innerText(), /VLC/);
  await office.inspect(page, 'shared-file');
});

bug(2, async (office) => {
  const [evidence] = await office.upload('custodian', file('处罚决定书.pdf', pdf(), 'application/pdf'));
  const party = await sharedWithParty(office, evidence, { purpose: '送达决定书' });
  for (const page of [party, await opened(office, evidence)]) {
    await page.locator('.screen[data-state=ready][data-verified=true]').waitFor();
    await expectGreenPage(page);
    assert(await page.locator('#controls').isHidden());
    await office.inspect(page, page === party ? 'shared-pdf' : 'pdf');
  }

  const phone = await party.context().newPage();
  await phone.addInitScript(() => Object.defineProperty(navigator, 'pdfViewerEnabled', { value: false }));
  await phone.goto(party.url());
  assert.equal((await download(phone, '打开 PDF')).name, `${evidence}.pdf`);

  const sender = await office.as('custodian', '/grants');
  await click(sender.getByRole('row', { name: '送达决定书' }), '撤销链接');
  await party.locator('iframe').waitFor({ state: 'detached' });
});

bug(9, async (office) => {
  const scan = await ffmpeg(words('-f lavfi -i testsrc=size=1240x1754 -frames:v 1 -f mjpeg -'));
  const [evidence] = await office.upload('custodian', file('现场笔录.jpg', scan, 'image/jpeg'), { kind: 'document' });
  const party = await sharedWithParty(office, evidence);
  for (const page of [party, await opened(office, evidence)]) {
    const box = () => page.locator('.document img').boundingBox();
    await page.locator('.viewer-tools output', { hasText: '%' }).waitFor();
    assert(await page.locator('#controls').isHidden());
    const fitted = await box();
    await click(page, '放大');
    assert.equal(Math.round((await box()).width), Math.round(fitted.width * 1.5));
    await click(page, '原始大小');
    const actual = await box();
    assert.equal(Math.round(actual.width), 1240);
    await page.mouse.move(400, 400);
    await page.mouse.down();
    await page.mouse.move(400, 300);
    await page.mouse.up();
    assert.equal(Math.round(actual.y - (await box()).y), 100, 'the picture follows the mouse');
    await click(page, '向右旋转');
    const turned = await box();
    assert.equal(Math.round(turned.width / turned.height * 1240), 1754);
    await office.inspect(page, page === party ? 'shared-photo' : 'photo');
    await click(page, '全屏');
    await page.locator('.screen:fullscreen').waitFor();
    await page.evaluate(() => document.exitFullscreen());
  }
});

extra('a stored file runs no script in the origin of the console', async (office) => {
  const mark = "localStorage.setItem('ran', 1)";
  const [html, svg] = [`<html><script>${mark}</script>`, `<svg xmlns="http://www.w3.org/2000/svg" onload="${mark}"/>`];
  const files = [
    file('网页.html', html, 'text/html'), file('图.svg', svg, 'image/svg+xml'), file('图.png', `${svg} `, 'image/png'),
    file('网页.pdf', `${html}%PDF-1.4`, 'text/html'), file('脚本.pdf', pdf(mark), 'application/pdf'),
  ];
  for (const evidence of await office.upload('custodian', files)) {
    const copy = await office.send('custodian', '/copies', { grants: await granted(office, { evidence }), evidence });
    const { secret } = await office.send('custodian', 'view', { evidence, purpose: '案件办理' });
    const page = await opened(office, evidence);
    const hash = await page.locator('.screen').getAttribute('data-blake3');
    const frames = await page.locator('iframe').evaluateAll((/** @type {HTMLIFrameElement[]} */ all) => all.map((it) => it.src));
    for (const url of [copy.download, `/links/${secret}/content`, `/verified/${hash}/${secret}/content`, ...frames]) {
      const alone = await page.context().newPage();
      const type = await alone.goto(url).then(() => alone.evaluate(() => document.contentType), (/** @type {Error} */ error) => error.message);
      assert.match(type, /^image\/png$|^application\/pdf$|Download is starting|ERR_ABORTED/, url);
      await alone.close();
    }
    assert.equal(await page.evaluate(() => localStorage.getItem('ran')), null);
  }
});
