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
  isBusy = false
  isStopped = false
  private repeatWhenDone = false
  private isUrgent = false
  private timer = 0
  private next = 0 // when the pause ends
  private lastDuration = 0 // milliseconds that the latest response took
  private scheduledAt = 0 // when schedule was first called since the latest request

  constructor(
    private request: () => Promise<unknown>,
    private minPause = 300, // the shortest pause, in milliseconds
    private purpose: RequestPurpose = 'all', // the first request never backs off, because the user waits for the page
  ) {}

  // schedule schedules the request, for now or after the pause.
  schedule(): void {
    if (this.isBusy) this.repeatWhenDone = true
    if (this.isBusy || this.isStopped) return
    clearTimeout(this.timer) // the back-off may have become shorter
    this.scheduledAt ||= Date.now()
    waiting.add(this)
    const backsOff = this.next > 0 && (this.purpose === 'all' || (this.purpose === 'points' && manyTrialsEnding))
    const due = backsOff ? Math.max(this.next, Math.min(backoffUntil, this.scheduledAt + maxBackoff)) : this.next
    const wait = due - Date.now()
    if (isLoadingFinalState || this.isUrgent || (wait <= 0 && this.purpose === 'user')) void this.run()
    else this.timer = window.setTimeout(() => void this.run(), Math.max(0, wait))
  }

  // hurry skips the pause.
  hurry(): void {
    this.isUrgent = true
    this.schedule()
  }

  private async run(): Promise<void> {
    this.isBusy = true
    this.repeatWhenDone = this.isUrgent = false
    this.scheduledAt = 0
    waiting.delete(this)
    const begun = Date.now()
    await this.request().catch(() => undefined) // the request itself shows its errors
    this.isBusy = false
    const took = Date.now() - begun
    // The shorter of the last two responses counts: a single slow response, such as the first, is no reason to wait.
    this.next = Date.now() + Math.max(this.minPause, 4 * Math.min(took, this.lastDuration))
    this.lastDuration = took
    if (this.repeatWhenDone) this.schedule()
  }

  stop(): void {
    this.isStopped = true
    waiting.delete(this)
    clearTimeout(this.timer)
  }
}

// useThrottledRequest repeats a request when one of the triggers has changed. Another question starts at once, and makes
// the request for the previous one obsolete.
export function useThrottledRequest(
  request: (isObsolete: () => boolean) => Promise<unknown>,
  triggers: unknown[],
  minPauseMs?: number,
  purpose?: RequestPurpose,
  question = '',
): void {
  const latest = useRef(request)
  latest.current = request
  const throttle = useRef<Throttle | null>(null)
  useLayoutEffect(() => {
    const t: Throttle = new Throttle(() => latest.current(() => t.isStopped), minPauseMs, purpose)
    throttle.current = t
    return () => t.stop()
  }, [question, minPauseMs, purpose])
  // oxlint-disable-next-line exhaustive-deps -- the request is always the latest one, so it cannot be stale
  useLayoutEffect(() => throttle.current?.schedule(), [question, ...triggers])
}
