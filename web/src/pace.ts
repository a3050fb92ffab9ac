// Pace limits how often a page repeats a request while the data changes. There is one request at a time, then a pause, which is
// longer if answers take long. After the last change there is always one more request.
//
// While a sweep runs, the coordinator can tell all pages to rest, because the sweep has priority.

import { useLayoutEffect, useRef } from 'preact/hooks'
import { hurried } from './ending'

let rested = 0 // when the rest ends that the coordinator asked for
let rush = false // whether trials end so fast that requests for new points have to rest, too
const longest = 15_000 // milliseconds that a request rests at most

// rest delays all requests for which no user is waiting. Requests for new points are delayed only while many trials end.
export const rest = (milliseconds: number, ended: unknown[] | null): void => {
  rested = Date.now() + milliseconds
  rush = !ended || ended.length > 2
}

type For = 'user' | 'points' | 'all' // the purpose of a request: an action of the user, new points, or anything else

const waiting = new Set<Pace>()
addEventListener('hurry', () => [...waiting].forEach((p) => p.wish()))

export class Pace {
  private busy = false
  private again = false
  private over = false
  private timer = 0
  private next = 0 // when the pause ends
  private took = 0 // milliseconds that the latest answer took
  private wished = 0 // when wish was first called since the latest request

  constructor(
    private ask: () => Promise<unknown>,
    private pause = 300, // the shortest pause, in milliseconds
    private use: For = 'all', // the first request never rests, because the user waits for the page
  ) {}

  // wish schedules the request, for now or after the pause. To wait for an answer, use run.
  wish(): void {
    if (this.busy) this.again = true
    if (this.busy || this.over) return
    clearTimeout(this.timer) // the rest may have become shorter
    this.wished ||= Date.now()
    waiting.add(this)
    const rests = this.next > 0 && (this.use === 'all' || (this.use === 'points' && rush))
    const due = rests ? Math.max(this.next, Math.min(rested, this.wished + longest)) : this.next
    const wait = due - Date.now()
    if (hurried || (wait <= 0 && this.use === 'user')) void this.run()
    else this.timer = window.setTimeout(() => void this.run(), Math.max(0, wait))
  }

  async run(): Promise<void> {
    clearTimeout(this.timer)
    this.busy = true
    this.again = false
    this.wished = 0
    waiting.delete(this)
    const begun = Date.now()
    await this.ask().catch(() => undefined) // ask itself shows its errors
    this.busy = false
    const took = Date.now() - begun
    // The shorter of the last two answers counts: a single slow answer, such as the first, is no reason to wait.
    this.next = Date.now() + Math.max(this.pause, 4 * Math.min(took, this.took))
    this.took = took
    if (this.again) this.wish()
  }

  end(): void {
    this.over = true
    waiting.delete(this)
    clearTimeout(this.timer)
  }
}

// usePaced repeats a request when one of the inputs has changed.
export function usePaced(ask: () => Promise<unknown>, inputs: unknown[], pause?: number, use?: For): void {
  const latest = useRef(ask)
  latest.current = ask
  const pace = useRef<Pace | null>(null)
  useLayoutEffect(() => {
    const p = (pace.current = new Pace(() => latest.current(), pause, use))
    return () => p.end()
  }, [])
  useLayoutEffect(() => pace.current?.wish(), inputs)
}
