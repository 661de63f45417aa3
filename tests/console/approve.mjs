// Signs in the browser, for `tests/tests/approvals.py`. The last arguments are a sign-in link, and actions with their fields.

import { launch, newPage } from './harness.mjs';

const [link, ...actions] = process.argv.slice(8);
const browser = await launch();
const page = await newPage(browser);
await page.goto(link);
await page.waitForURL((url) => !url.pathname.startsWith('/sign-in'));
for (const action of actions) {
  console.log(JSON.stringify(await page.evaluate(async ([name, fields]) => {
    const { act } = await import(document.querySelector('script[type=module]').src.replace('main.js', 'session.js'));
    return act(name, { ...fields, request_id: crypto.randomUUID() }).catch(({ code }) => ({ code }));
  }, JSON.parse(action))));
}
await browser.close();
