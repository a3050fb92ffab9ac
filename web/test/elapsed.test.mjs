// esbuild bundles the module with these tests: see .ci/web.sh.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatElapsedAndRemaining } from '../src/ui/elapsed'

test('a sweep that waits has no estimate of the time left', () => {
  const counts = { total: 8, finished: 4, failed: 0, cancelled: 0, reused: 0, running: 0 }
  const sweep = { ...counts, state: 'running', created: new Date(0).toISOString(), idle_seconds: 0 }
  assert.match(formatElapsedAndRemaining(sweep, true, 40_000), /left$/)
  assert.doesNotMatch(formatElapsedAndRemaining({ ...sweep, why: 'no worker is connected' }, true, 40_000), /left/)
  assert.doesNotMatch(formatElapsedAndRemaining({ ...sweep, may_hang: true }, true, 40_000), /left/)
})
