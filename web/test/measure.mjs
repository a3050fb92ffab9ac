// Measures the dashboard in headless Chromium:
//
//   go build -o /tmp/swath . && SWATH_BIN=/tmp/swath node web/test/measure.mjs \
//     [sizes] [tenThousand] [brush] [filter] [live] [liveTenThousand] [dispatch] [million]
//
// Times are from the page's own clock: a view marks when it has been painted. Each is the median of several.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { makeTempDir, launchBrowser, runSwath, startDashboard, startSwath } from './harness.mjs'

const dir = makeTempDir()
const browser = await launchBrowser()
const table = []
const report = (what, found, target) => {
  table.push([what, found, target])
  console.log(`${what.padEnd(52)} ${found.padStart(10)}   ${target}`)
}
const median = (list) => list.sort((a, b) => a - b)[list.length >> 1]
const ms = (v) => `${Math.round(v)} ms`

// waitForPaints waits until no view has been painted for a while, and returns when each was painted last.
async function waitForPaints(page, since = 0) {
  const pause = since ? 400 : 700 // between the paints of a page that opens more time may pass
  const deadline = Date.now() + 120_000
  for (let before = -1; ;) {
    if (Date.now() > deadline) throw new Error('nothing was painted: what was done changes nothing that the views show')
    const ends = await page.evaluate((since) => {
      const paints = performance.getEntriesByType('measure').filter((m) => m.startTime >= since)
      return paints.map((m) => [m.name, m.startTime + m.duration, m.duration, m.detail.inView])
    }, since)
    if (ends.length > 0 && ends.length === before) return ends
    before = ends.length
    await sleep(pause)
  }
}

const lastPaintTime = (paints) => Math.max(...paints.map((p) => p[1]))

// visibleViewsPaintTime is when every view in the window had been painted once. The others follow while the eye is on
// these.
function visibleViewsPaintTime(paints) {
  const ends = new Map()
  for (const [name, end, , inView] of paints) if (inView && !ends.has(name)) ends.set(name, end)
  return Math.max(...ends.values())
}

// printPaintTimes tells how long each view takes to paint.
function printPaintTimes(runs) {
  const of = new Map()
  for (const [name, , took] of runs.flat()) of.set(name, [...(of.get(name) ?? []), took])
  for (const [name, times] of of)
    console.log(`    ${name.replace('paint finished-', '')}: ${median(times).toFixed(1)} ms`)
}

async function openPage(address, viewport = { width: 1600, height: 1000 }) {
  const context = await browser.newContext({ viewport })
  const page = await context.newPage()
  page.setDefaultTimeout(300_000)
  await page.goto(address, { waitUntil: 'commit' })
  await page.locator('.views canvas').first().waitFor()
  return page
}

async function sizes() {
  const files = ['app.js', 'app.css', 'index.html'].map((f) =>
    readFileSync(new URL(`../../coordinator/web/static/${f}`, import.meta.url)),
  )
  report(
    'bundle, gzipped',
    `${(files.reduce((n, f) => n + gzipSync(f, { level: 9 }).length, 0) / 1000).toFixed(1)} KB`,
    'under 100 KB',
  )
}

// homeWithLargeSweep makes a home with a sweep of 10,000 trials, once.
function homeWithLargeSweep() {
  const home = join(dir, 'ten-thousand')
  if (!existsSync(home))
    runSwath(['bench', 'finished', '--home', home, '--trials', '10000', '--series', '2000', '--epochs', '200'])
  return home
}

async function tenThousand() {
  const site = await startDashboard(homeWithLargeSweep(), 0)
  const begun = []
  const all = []
  const curves = []
  for (let i = 0; i < 5; i++) {
    const page = await openPage(site.address + '/sweep/finished')
    const paints = await waitForPaints(page)
    begun.push(await page.evaluate(() => performance.getEntriesByName('first-contentful-paint')[0].startTime))
    all.push(lastPaintTime(paints))
    curves.push(Math.max(...paints.filter((p) => p[0].endsWith('-test_accuracy')).map((p) => p[2])))
    await page.context().close()
  }
  report('10,000 trials: first paint', ms(median(begun)), 'under 500 ms')
  report('10,000 trials: all views', ms(median(all)), 'under 2 s')
  report('2,000 curves of 200 points', ms(median(curves)), 'under 150 ms')
  await site.stop()
}

async function brush() {
  const site = await startDashboard(homeWithLargeSweep(), 0)
  const page = await openPage(site.address + '/sweep/finished')
  await waitForPaints(page)
  await page.evaluate(() => addEventListener('pointerup', () => performance.mark('up'), true))
  const axes = page.getByRole('img', { name: /trials over / })
  await axes.scrollIntoViewIfNeeded()
  const box = await axes.boundingBox()
  const times = []
  const more = []
  const runs = []
  for (let i = 0; i < 9; i++) {
    const x = box.x + box.width - 60
    await page.mouse.move(x, box.y + 50 + 10 * i)
    await page.mouse.down()
    await page.mouse.move(x, box.y + 120 + 10 * i, { steps: 3 })
    await page.mouse.up()
    const up = await page.evaluate(() => performance.getEntriesByName('up').pop().startTime)
    const paints = await waitForPaints(page, up)
    runs.push(paints)
    times.push(visibleViewsPaintTime(paints) - up)
    more.push(lastPaintTime(paints) - up)
  }
  report(
    'brush to repainted views, 10,000 trials',
    ms(median(times)),
    `under 50 ms (${times.map(Math.round).join(', ')})`,
  )
  report('brush to curves that were not loaded before', ms(median(more)), '')
  printPaintTimes(runs)
  await page.context().close()
  await site.stop()
}

async function filter() {
  const site = await startDashboard(homeWithLargeSweep(), 0)
  const page = await openPage(site.address + '/sweep/finished')
  await waitForPaints(page)
  await page.evaluate(() => addEventListener('input', () => performance.mark('key'), true))
  // Each lets other trials pass than the one before.
  for (const [what, write] of [
    ['a comparison', (i) => `dropout < 0.${1 + (i % 4)}`],
    ['a function', (i) => `abs(weight_decay) < 0.0${1 + (i % 4)}`],
    ['a search in texts', (i) => `optimizer contains "${['adam', 'w', 'd'][i % 3]}"`],
  ]) {
    const times = []
    for (let i = 1; i < 10; i++) {
      await page.getByRole('combobox', { name: 'Filter' }).fill(write(i))
      const key = await page.evaluate(() => performance.getEntriesByName('key').pop().startTime)
      times.push(visibleViewsPaintTime(await waitForPaints(page, key)) - key)
    }
    report(
      `${what}, from a key to repainted views`,
      ms(median(times)),
      `under 50 ms (${times.map(Math.round).join(', ')})`,
    )
  }
  await page.context().close()
  await site.stop()
}

// live measures how long a point takes from the trainer to the screen. The trainer notes when it reported each; the
// page notes how many points it has when it paints.
async function live() {
  const site = await startDashboard(join(dir, 'live'), 1, { TIMES: join(dir, 'times') })
  writeFileSync(join(dir, 'clock.sh'), clock)
  writeFileSync(
    join(dir, 'clock.yaml'),
    'method: grid\nmetric: {name: i, goal: maximize}\nprogram: clock.sh\ncommand: ["${env}", sh, "${program}"]\nparameters: {a: {value: 1}}\n',
  )
  runSwath(['submit', join(dir, 'clock.yaml'), '--home', join(dir, 'live')])
  await measureDisplayDelays(
    'from a point reported to a point seen',
    site.address + '/sweep/clock',
    'i',
    0,
    join(dir, 'times'),
  )
  await site.stop()
}

// liveTenThousand runs one trial again of a sweep of 10,000. Its program is `true`: the worker finds another one by
// that name.
async function liveTenThousand() {
  const home = homeWithLargeSweep()
  mkdirSync(join(dir, 'bin'))
  writeFileSync(join(dir, 'bin', 'true'), '#!/bin/sh\n' + clock.replace('i=$i', 'test_accuracy=$i'), { mode: 0o755 })
  const site = await startDashboard(home, 1, {
    TIMES: join(dir, 'times-again'),
    PATH: join(dir, 'bin') + ':' + process.env.PATH,
  })
  runSwath(['rerun', 'finished/5000', '--home', home])
  await measureDisplayDelays(
    'the same in a sweep of 10,000 trials',
    site.address + '/sweep/finished',
    'test_accuracy',
    5000,
    join(dir, 'times-again'),
  )
  await site.stop()
}

const clock = 'for i in $(seq 1 40); do echo "i=$i now=$(date +%s%3N)"; date +%s%3N >>"$TIMES"; sleep 0.7; done\n'

async function measureDisplayDelays(what, address, metric, trial, times) {
  const context = await browser.newContext({ viewport: { width: 1600, height: 1000 } })
  const page = await context.newPage()
  await page.addInitScript(
    ([metric, trial]) => {
      globalThis.loaded = []
      const originalFetch = fetch
      globalThis.fetch = async (...args) => {
        const r = await originalFetch(...args)
        if (String(args[0]).includes(`/curves?metric=${metric}&`)) {
          const b = await r.clone().arrayBuffer()
          const header = JSON.parse(new TextDecoder().decode(new Uint8Array(b, 4, new DataView(b).getUint32(0, true))))
          globalThis.loaded.push([performance.now(), newest(b, header, trial)])
        }
        return r
      }
      // newest is the last value of a trial's curve: the clock's trials count.
      const newest = (b, header, trial) => {
        const sizes = header.curves.map((c) => c.points)
        const i = header.curves.findIndex((c) => c.index === trial)
        const sum = (n) => sizes.slice(0, n).reduce((a, b) => a + b, 0)
        const from = 4 + new DataView(b).getUint32(0, true)
        return i < 0 ? 0 : new DataView(b).getFloat64(from + 8 * (sum(sizes.length) + sum(i + 1) - 1), true)
      }
    },
    [metric, trial],
  )
  await page.goto(address)
  await sleep(25_000)
  const { loaded, paints, origin } = await page.evaluate(
    (metric) => ({
      loaded: globalThis.loaded,
      origin: performance.timeOrigin,
      paints: performance
        .getEntriesByType('measure')
        .filter((m) => m.name.endsWith('-' + metric))
        .map((m) => m.startTime + m.duration),
    }),
    metric,
  )
  const reported = readFileSync(times, 'utf8').trim().split('\n').map(Number)
  const all = reported.flatMap((at, i) => {
    const arrived = loaded.find(([, newest]) => newest > i)
    const seen = arrived && paints.find((p) => p > arrived[0])
    return seen && at > origin + 3000 ? [origin + seen - at] : []
  })
  const inOrder = all.map(Math.round).join(', ')
  report(what, ms(median(all)), `under 500 ms (${inOrder})`)
  await context.close()
}

// dispatch tells which part of a coordinator's CPU time serves ten open pages, while it hands out trials as fast as it
// can. A profile tells that to a tenth of a percent. Two sweeps, one of them watched, differ by far more than that on
// their own.
async function dispatch() {
  const home = join(dir, 'dispatch')
  const profile = join(dir, 'dispatch.prof')
  const coordinator = startSwath([
    'bench',
    'coordinator',
    '--home',
    home,
    '--http',
    '127.0.0.1:0',
    '--profile',
    profile,
  ])
  const at = await coordinator.waitForOutput(/dashboard: (\S+)/)
  const address = await coordinator.waitForOutput(/^(127\S+)/m)
  const agents = startSwath([
    'bench',
    'agents',
    '--home',
    join(dir, 'agents'),
    '--addr',
    address,
    '--slots',
    '64',
    '--no-spawn',
  ])
  await agents.waitForOutput(/ready/)
  const file = join(dir, 'busy.yaml')
  writeFileSync(
    file,
    'method: random\nrun_cap: 3000000\ncommand: ["true"]\nparameters: {x: {min: 0.0, max: 1.0}, y: {values: [1, 2, 3]}}\n',
  )
  runSwath(['submit', file, '--coordinator', address])
  // Ten browsers would take the coordinator's cores. So there is one, and nine visitors ask all that its page asks.
  const page = await (await browser.newContext()).newPage()
  page.on('request', (r) => {
    for (let i = 0; i < 9; i++) void drainResponse(r.url())
  })
  await page.goto(`${at}/sweep/busy`)
  await sleep(15_000)
  const { finished } = await (await fetch(`${at}/api/sweeps/busy`)).json()
  await page.context().close()
  await agents.end()
  await coordinator.end()
  const serving = 'coordinator/web|net/http\\.\\(\\*conn\\)|Coordinator\\)\\.Watch|watchers'
  const top = spawnSync(
    'go',
    ['tool', 'pprof', '-top', '-nodecount=100000', '-nodefraction=0', '-focus', serving, profile],
    { encoding: 'utf8' },
  ).stdout
  report(
    'CPU time of a coordinator that serves ten pages',
    `${/accounting for .*?, ([\d.]+)%/.exec(top)?.[1]} %`,
    `under 3 % (${finished} trials meanwhile)`,
  )
}

// drainResponse reads a response to its end; a stream of events ends with the coordinator.
const drainResponse = async (url) => {
  try {
    for await (const _ of (await fetch(url)).body);
  } catch {
    // the coordinator has ended
  }
}

async function million() {
  const home = join(dir, 'million')
  runSwath(['bench', 'finished', '--home', home, '--trials', '1000000', '--series', '1000'])
  const site = await startDashboard(home, 0)
  for (const when of ['right after a start', 'again']) {
    const page = await openPage(site.address + '/sweep/finished')
    report(`1,000,000 trials: all views, ${when}`, ms(lastPaintTime(await waitForPaints(page))), 'opens')
    if (when === 'again') for (const note of await page.locator('.note').allInnerTexts()) console.log('  says:', note)
    await page.context().close()
  }
  await site.stop()
}

const wanted = process.argv.slice(2)
for (const part of [sizes, tenThousand, brush, filter, live, liveTenThousand, dispatch, million]) {
  if (wanted.length ? wanted.includes(part.name) : part !== million) await part()
}
await browser.close()
