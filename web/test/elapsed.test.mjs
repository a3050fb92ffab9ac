// esbuild bundles the module with these tests: see .ci/web.sh.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatElapsedAndRemaining } from '../src/ui/elapsed'
import { formatDuration } from '../src/ui/format'

const at = (seconds) => new Date(seconds * 1000).toISOString()
const sweep = { total: 8, finished: 4, running: 2, created: at(0), idle_seconds: 10, run_seconds: 20 }

test("the time left is the coordinator's estimate, counted down", () => {
  const format = (expectedEnd) => formatElapsedAndRemaining({ ...sweep, expected_end: expectedEnd }, true, 40_000)
  assert.equal(format(at(55)), `${formatDuration(30)}, about ${formatDuration(15)} left`)
  assert.equal(format(at(39)), formatDuration(30))
  assert.equal(format(undefined), formatDuration(30))
})

test('the elapsed time stands still while no trial runs', () => {
  for (const nowMs of [30_000, 90_000])
    assert.equal(formatElapsedAndRemaining({ ...sweep, running: 0 }, true, nowMs), formatDuration(20))
})
