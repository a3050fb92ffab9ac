// A coordinator, a worker and a browser for the tests and the measurements of the dashboard.

import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { chromium } from 'playwright-core'

export const browserPath = ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable']
  .flatMap((name) => (process.env.PATH ?? '').split(':').map((dir) => join(dir, name)))
  .find(existsSync)

const swath = process.env.SWATH_BIN ?? ''

process.setMaxListeners(0) // each child process and each directory adds an exit listener

// startSwath runs swath until stop is called. waitForOutput waits for what it prints.
export function startSwath(args, env = {}) {
  // Some commands run until their input ends.
  const child = spawn(swath, args, { env: { ...process.env, ...env }, stdio: ['pipe', 'pipe', 'pipe'] })
  // The child must not outlive this process.
  process.on('exit', () => {
    if (child.exitCode === null) child.kill()
  })
  let out = ''
  const waiting = new Set()
  const onOutput = (data) => {
    out += data
    for (const checkOutput of waiting) checkOutput()
  }
  child.stdout.on('data', onOutput)
  child.stderr.on('data', onOutput)
  const ended = new Promise((done) =>
    child.on('exit', (code) => {
      done(code)
      onOutput('')
    }),
  )
  return {
    pid: child.pid,
    ended,
    waitForOutput: (pattern) =>
      new Promise((resolve, reject) => {
        const checkOutput = () => {
          const m = pattern.exec(out)
          if (m || child.exitCode !== null) waiting.delete(checkOutput)
          if (m) resolve(m[1] ?? m[0])
          else if (child.exitCode !== null)
            reject(new Error(`swath ${args[0]} ended without saying ${pattern}: ${out}`))
        }
        waiting.add(checkOutput)
        checkOutput()
      }),
    // end lets a benchmark command shut down cleanly.
    async end() {
      child.stdin.end()
      await ended
    },
    async stop(signal = 'SIGTERM') {
      if (child.exitCode === null) child.kill(signal)
      await ended
    },
  }
}

// runSwath runs a command to its end.
export function runSwath(args, env = {}, cwd = undefined) {
  const r = spawnSync(swath, args, { cwd, env: { ...process.env, ...env }, encoding: 'utf8' })
  if (r.status !== 0) throw new Error(`swath ${args.join(' ')}: exit code ${r.status}: ${r.stderr}`)
  return r.stdout
}

// makeTempDir creates a directory that is removed when the process ends.
export function makeTempDir() {
  const dir = mkdtempSync(join(tmpdir(), 'swath-web-'))
  process.on('exit', () => rmSync(dir, { recursive: true, force: true, maxRetries: 5 }))
  return dir
}

// startDashboard starts a coordinator on a home and, unless slots is 0, a worker beside it.
export async function startDashboard(home, slots, env = {}, http = '127.0.0.1:0') {
  const coordinator = startSwath(['coordinator', '--home', home, '--listen', '127.0.0.1:0', '--http', http], env)
  const address = await coordinator.waitForOutput(/dashboard: (http:\S+)/)
  const worker = slots > 0 ? startSwath(['worker', '--home', home, '--slots', String(slots)], env) : null
  return {
    address,
    pid: coordinator.pid,
    async stop(signal) {
      await worker?.stop()
      await coordinator.stop(signal)
    },
  }
}

export const launchBrowser = (args = []) =>
  chromium.launch({ executablePath: browserPath, args: ['--no-sandbox', '--disable-gpu', ...args] })

// newContext opens a browser context whose pages back off for at most 0.1 s, where the coordinator asks for up to 15 s.
// Advancing the page's clock would also time out its event stream, and the reload after reconnecting would hide lost
// updates.
export async function newContext(browser, options) {
  const context = await browser.newContext(options)
  await context.addInitScript(() => {
    globalThis.EventSource = class extends EventSource {
      constructor(...args) {
        super(...args)
        this.addEventListener('sweep', (e) => {
          // runs before the page's listener
          const progress = JSON.parse(e.data)
          Object.defineProperty(e, 'data', {
            value: JSON.stringify({ ...progress, rest: Math.min(progress.rest, 100) }),
          })
        })
      }
    }
  })
  return context
}

export const region = (page, name) => page.getByRole('region', { name, exact: true })

// waitForFigureSvg returns a figure as SVG, once it matches a pattern.
export async function waitForFigureSvg(page, title, pattern) {
  for (const deadline = Date.now() + 60_000; ;) {
    const [saved] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: `Save ${title} as SVG` }).click(),
    ])
    const svg = readFileSync(await saved.path(), 'utf8')
    if (pattern.test(svg)) return svg
    assert.ok(Date.now() < deadline, `${title} does not match ${pattern}: ${svg}`)
    await page.waitForTimeout(200)
  }
}

// eventually repeats a check until it passes, and returns its result. Only a failing test waits for the deadline.
export async function eventually(check) {
  for (const deadline = Date.now() + 60_000; ; await sleep(100)) {
    try {
      return await check()
    } catch (e) {
      if (Date.now() > deadline) throw e
    }
  }
}

// The seeds of the randomized tests. SWATH_TEST_SEEDS="FIRST COUNT" chooses others.
const [firstSeed, seedCount = 1] = (process.env.SWATH_TEST_SEEDS || '1').split(' ').map(Number)
export const seeds = Array.from({ length: seedCount }, (_, i) => firstSeed + i)

// seededRandom makes the same choices for the same seed.
export function seededRandom(seed) {
  let draws = 0
  const fraction = () => createHash('sha256').update(`${seed} ${draws++}`).digest().readUInt32BE() / 2 ** 32
  return {
    between: (low, high) => low + fraction() * (high - low),
    pick: (list) => list[Math.floor(fraction() * list.length)],
    shuffle: (list) =>
      list
        .map((item) => ({ item, key: fraction() }))
        .sort((a, b) => a.key - b.key)
        .map(({ item }) => item),
  }
}

// dragInFigure drags between two points of a figure, which pointsOf finds from its width and height. Equal points are a
// click.
export async function dragInFigure(page, title, pointsOf) {
  const canvas = region(page, title).getByRole('img')
  await canvas.evaluate(async (element) => {
    element.scrollIntoView({ block: 'center' })
    // A figure outside of the window is drawn when it appears.
    for (let frame = 0; frame < 2; frame++) await new Promise(requestAnimationFrame)
  })
  const { x, y, width, height } = await canvas.boundingBox()
  const [x0, y0, x1, y1] = pointsOf(width, height)
  await page.mouse.move(x + x0, y + y0)
  await page.mouse.down()
  await page.mouse.move(x + x1, y + y1)
  await page.mouse.up()
}

// readTrialTable returns the trials in the visible part of the table, as SWEEP/INDEX, and the link to its CSV file with
// the filter in it.
export const readTrialTable = (page) =>
  page.locator('#trials').evaluate((table) => {
    const csv = table.querySelector('a.save').href
    const links = [...table.querySelectorAll('tbody td:first-child a')]
    return {
      trials: links.map((a) => a.pathname.replace('/sweep/', '')).sort(),
      csv,
      where: new URL(csv).searchParams.get('where') ?? '',
    }
  })
