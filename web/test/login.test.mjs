// Checks what a link does to a browser's login, and what Log out does in each mode of the dashboard.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { launchBrowser, makeTempDir, newContext, region, runSwath, startDashboard, startSwath } from './harness.mjs'

const home = ['--home', join(makeTempDir(), 'home')]
let coordinator, browser, baseURL

before(async () => {
  coordinator = startSwath(['coordinator', ...home, '--listen', '0.0.0.0:0', '--http', '0.0.0.0:0'])
  baseURL = `https://127.0.0.1:${new URL(await coordinator.waitForOutput(/dashboard: (https:\S+)\s/)).port}`
  browser = await launchBrowser()
})

after(async () => {
  await browser?.close()
  await coordinator?.stop()
})

// createToken returns HOST:PORT/TOKEN.
const createToken = (role, ...flags) =>
  runSwath(['token', 'create', '--role', role, ...flags, ...home])
    .trim()
    .split(' ')
    .at(-1)
const createLink = (role, ...flags) =>
  `/#key=${createToken(role, ...flags)
    .split('/')
    .at(-1)}`

async function open(t, link) {
  const context = await newContext(browser, { baseURL, ignoreHTTPSErrors: true })
  t.after(() => context.close())
  context.setDefaultTimeout(60_000)
  const page = await context.newPage()
  await page.goto(link)
  return page
}

const button = (parent, name) => parent.getByRole('button', { name, exact: true })
const alert = (page, hasText) => page.getByRole('alert').filter({ hasText })

// whoIsLoggedIn waits for the start page.
async function whoIsLoggedIn(page) {
  await region(page, 'Sweeps').waitFor()
  const headers = new Headers((await page.request.get('/api/alive')).headers())
  return { name: headers.get('Swath-Person'), role: headers.get('Swath-Role') }
}

test('a link replaces a login only after a question, and keeping the login leaves the link unused', async (t) => {
  const page = await open(t, createLink('researcher', '--name', 'anna', '--uses', '1'))
  await region(page, 'Sweeps').waitFor()
  const bens = createLink('viewer', '--name', 'ben', '--uses', '1')

  await page.goto(bens)
  await page.getByRole('heading', { name: 'You are logged in as anna (researcher)' }).waitFor()
  await page.getByText('logging in again would make you ben (viewer).').waitFor()
  assert.equal(page.url(), `${baseURL}/`)
  await button(page, 'Keep my login').click()
  assert.deepEqual(await whoIsLoggedIn(page), { name: 'anna', role: 'researcher' })

  await page.goto(bens)
  await button(page, 'Replace my login').click()
  assert.deepEqual(await whoIsLoggedIn(page), { name: 'ben', role: 'viewer' })
})

test('the same link keeps the owner, and Log out says how to be that owner again', async (t) => {
  const link = createLink('researcher')
  const page = await open(t, link)
  const first = await whoIsLoggedIn(page)
  await page.goto('about:blank')
  await page.goto(link)
  assert.deepEqual(await whoIsLoggedIn(page), first)

  const cookies = await page.context().cookies()
  await button(page, 'Log out').click()
  const dialog = page.getByRole('dialog')
  assert.equal(await dialog.locator('code').innerText(), `swath token create --role researcher --name "${first.name}"`)
  await Promise.all([page.waitForEvent('load'), button(dialog, 'Log out').click()])
  await page.getByLabel('Token').waitFor()
  assert.equal(await page.getByRole('alert').count(), 0)
  assert.equal(await button(page, 'Log out').count(), 0)
  await page.context().addCookies(cookies)
  assert.equal((await page.request.get('/api/alive')).status(), 401, 'a copy of the cookie')

  await page.goto(createLink('researcher', '--name', first.name))
  assert.deepEqual(await whoIsLoggedIn(page), first)
})

test('the page says why a login failed', async (t) => {
  const used = createLink('viewer', '--name', 'carl', '--uses', '1')
  const carl = await open(t, used)
  await region(carl, 'Sweeps').waitFor()
  const page = await open(t, used)
  await alert(page, 'is used up').waitFor()

  const expired = createLink('viewer', '--expires', '1s')
  await page.waitForTimeout(1000)
  await page.getByLabel('Token').fill(baseURL + expired)
  await button(page, 'Log in').click()
  await alert(page, 'expired on').waitFor()

  await carl.goto(expired)
  await alert(carl, 'expired on').waitFor()
  await button(carl, 'Keep my login').click()
  assert.deepEqual(await whoIsLoggedIn(carl), { name: 'carl', role: 'viewer' })

  runSwath(['token', 'revoke', 'carl', ...home])
  await alert(carl, 'the access of carl was revoked').waitFor()
  await page.goto(used)
  await alert(page, 'no such token, or it was revoked').waitFor()
})

test('Log out is not offered to the account on loopback, or under swath ui', async (t) => {
  const own = await startDashboard(join(makeTempDir(), 'home'), 0)
  t.after(() => own.stop())
  const laptop = ['--home', join(makeTempDir(), 'home')]
  runSwath(['login', createToken('researcher', '--name', 'dora'), ...laptop])
  const ui = startSwath(['ui', '--no-browser', '--http', '127.0.0.1:0', ...laptop])
  t.after(() => ui.stop())

  for (const link of [own.address, await ui.waitForOutput(/(http:\S+#key=\S+)\s/)]) {
    const page = await open(t, link)
    await page.getByRole('link', { name: 'New sweep' }).first().waitFor()
    assert.equal(await button(page, 'Log out').count(), 0, link)
  }
})

test('under swath ui, a revoked login says how to log in again', async (t) => {
  const laptop = ['--home', join(makeTempDir(), 'home')]
  runSwath(['login', createToken('viewer', '--name', 'fred'), ...laptop])
  const ui = startSwath(['ui', '--no-browser', '--http', '127.0.0.1:0', ...laptop])
  t.after(() => ui.stop())
  const page = await open(t, await ui.waitForOutput(/(http:\S+#key=\S+)\s/))
  await region(page, 'Sweeps').waitFor()
  await page.goto(new URL('/new', page.url()).href)
  await page.getByText('You are logged in as a viewer').waitFor()

  runSwath(['token', 'revoke', 'fred', ...home])
  await page.reload()
  await page.getByRole('heading', { name: 'Log in again' }).waitFor()
  assert.equal(await page.getByLabel('Token').count(), 0)
})

test('under swath ui, a page that is reloaded while the coordinator is down says so, and comes back', async (t) => {
  const laptop = ['--home', join(makeTempDir(), 'home')]
  runSwath(['login', createToken('viewer', '--name', 'emil'), ...laptop])
  const ui = startSwath(['ui', '--no-browser', '--http', '127.0.0.1:0', ...laptop])
  t.after(() => ui.stop())
  const page = await open(t, await ui.waitForOutput(/(http:\S+#key=\S+)\s/))
  await region(page, 'Sweeps').waitFor()

  await coordinator.stop()
  await page.reload()
  assert.match(await page.locator('body').innerText(), /^The coordinator is not responding/)
  const http = `0.0.0.0:${new URL(baseURL).port}`
  coordinator = startSwath(['coordinator', ...home, '--listen', '0.0.0.0:0', '--http', http])
  await region(page, 'Sweeps').waitFor()
})
