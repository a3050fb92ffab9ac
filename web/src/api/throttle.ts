// Throttle limits how often a page repeats a request while the data changes. There is one request at a time, then a
// pause, which is longer if responses take long. After the last change there is always one more request.
//
// While a sweep runs, the coordinator can tell all pages to back off, because the sweep has priority.

import { useLayoutEffect, useRef } from 'preact/hooks'
import { isLoadingFinalState } from './offline'

let backoffUntil = 0 // the end of the back-off that the coordinator asked for
let manyTrialsEnding = false // whether trials end so fast that requests for new points also have to back off
const maxBackoff = 15_000 // milliseconds that a request backs off at most

type TooManyToList = null

// delayBackgroundRequests delays all requests for which no user is waiting. Requests for new points are delayed only
// while many trials end.
export const delayBackgroundRequests = (milliseconds: number, endedTrials: unknown[] | TooManyToList): void => {
  backoffUntil = Date.now() + milliseconds
  manyTrialsEnding = !endedTrials || endedTrials.length > 2
}

// The purpose of a request: an action of the user, new points, or anything else.
type RequestPurpose = 'user' | 'points' | 'all'

const waiting = new Set<Throttle>()
addEventListener('hurry', () => [...waiting].forEach((p) => p.schedule()))

export class Throttle {
  private busy = false
  private repeatWhenDone = false
  private stopped = false
  private timer = 0
  private next = 0 // when the pause ends
  private lastDuration = 0 // milliseconds that the latest response took
  private scheduledAt = 0 // when schedule was first called since the latest request

  constructor(
    private request: () => Promise<unknown>,
    private minPause = 300, // the shortest pause, in milliseconds
    private purpose: RequestPurpose = 'all', // the first request never backs off, because the user waits for the page
  ) {}

  // schedule schedules the request, for now or after the pause. To wait for a response, use run.
  schedule(): void {
    if (this.busy) this.repeatWhenDone = true
    if (this.busy || this.stopped) return
    clearTimeout(this.timer) // the back-off may have become shorter
    this.scheduledAt ||= Date.now()
    waiting.add(this)
    const backsOff = this.next > 0 && (this.purpose === 'all' || (this.purpose === 'points' && manyTrialsEnding))
    const due = backsOff ? Math.max(this.next, Math.min(backoffUntil, this.scheduledAt + maxBackoff)) : this.next
    const wait = due - Date.now()
    if (isLoadingFinalState || (wait <= 0 && this.purpose === 'user')) void this.run()
    else this.timer = window.setTimeout(() => void this.run(), Math.max(0, wait))
  }

  async run(): Promise<void> {
    clearTimeout(this.timer)
    this.busy = true
    this.repeatWhenDone = false
    this.scheduledAt = 0
    waiting.delete(this)
    const begun = Date.now()
    await this.request().catch(() => undefined) // the request itself shows its errors
    this.busy = false
    const took = Date.now() - begun
    // The shorter of the last two responses counts: a single slow response, such as the first, is no reason to wait.
    this.next = Date.now() + Math.max(this.minPause, 4 * Math.min(took, this.lastDuration))
    this.lastDuration = took
    if (this.repeatWhenDone) this.schedule()
  }

  stop(): void {
    this.stopped = true
    waiting.delete(this)
    clearTimeout(this.timer)
  }
}

// useThrottledRequest repeats a request when one of the inputs has changed.
export function useThrottledRequest(
  request: () => Promise<unknown>,
  dependencies: unknown[],
  minPauseMs?: number,
  purpose?: RequestPurpose,
): void {
  const latest = useRef(request)
  latest.current = request
  const throttle = useRef<Throttle | null>(null)
  useLayoutEffect(() => {
    const p = (throttle.current = new Throttle(() => latest.current(), minPauseMs, purpose))
    return () => p.stop()
  }, [])
  useLayoutEffect(() => throttle.current?.schedule(), dependencies)
}
