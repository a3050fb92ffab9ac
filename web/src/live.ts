// The stream of events of a tab. It reconnects by itself, for example after a night, on another network, or after a restart of the
// coordinator.
//
// A browser allows six connections to a server for all its tabs together. So of many visible tabs, a few keep their streams. The others
// take turns: each opens its stream for a moment, again and again. A few hidden tabs have a quiet stream, to get the final state of a run.

import { useEffect, useState } from 'preact/hooks'
import { type Alive, poll } from './api'
import { isOffline, loadFinalState, setOffline } from './ending'
import { rooted } from './root'

// records: no coordinator is running, so the data does not change. ended: swath has exited, and the page has its final state.
export type Link = 'connecting' | 'live' | 'records' | 'ended' | 'gone'

export interface Live {
  link: Link
  since: number // when the coordinator last sent something
  editable: boolean // whether sweeps can be tagged, removed and given more trials
}

// Handlers has a function for each kind of event. The coordinator does not send the event `again`: it means that the stream has
// reconnected, and that the page has missed the events in between. `end` takes its place when swath is about to exit.
type Handlers = Record<string, (data: unknown) => void>

// Milliseconds.
const greeting = 10_000 // timeout for the first event of a new stream
const silence = 40_000 // timeout between events: the coordinator sends an event at least every 15 s
const first = 1500 // back-off before the second attempt; it doubles with each attempt
const longest = 10_000 // the longest back-off

const kept = 2 // streams of visible tabs that stay open, and of hidden ones
const turn = 400 // how long a tab listens in its turn
const between = 1000 // and how long it then lets the others listen

// Seat is a tab's permission to have a stream open.
interface Seat {
  brief: boolean // whether other tabs wait for it
  leave(): void
}

let mine: Seat | null = null

const leave = () => {
  mine?.leave()
  mine = null
}

// seat returns a seat, or null if all are taken. If wait is set, it waits for a turn instead. Over HTTP/2, all tabs share one connection,
// so there is a seat for everybody.
async function seat(wait: boolean, kind = 'stream'): Promise<Seat | null> {
  const [page] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  if (!navigator.locks || page?.nextHopProtocol === 'h2') return { brief: false, leave: () => undefined }
  const take = (name: string, ifAvailable: boolean) =>
    new Promise<Seat | null>((found) => {
      void navigator.locks.request(name, { ifAvailable }, (lock) =>
        lock ? new Promise<void>((leave) => found({ brief: !ifAvailable, leave })) : found(null),
      )
    })
  for (let i = 0; i < kept; i++) {
    const free = await take(`${kind} ${i}`, true)
    if (free) return free
  }
  return wait ? take('turn', false) : null
}

// claim takes a seat before the page is drawn. So its stream begins before its first requests, and no change falls between them.
export async function claim(): Promise<void> {
  if (!document.hidden) mine = await seat(false)
}

let version = '' // of the coordinator that served this page

// renew reloads the page if the coordinator has another version now, unless the user would lose a text or a dialog.
function renew(now: string): void {
  version ||= now
  if (now !== version && !document.querySelector('textarea, dialog[open]')) location.reload()
}

// follow listens to events until the function that it returns is called.
export function follow(path: string, handlers: Handlers, tell: (l: Live) => void): () => void {
  let source: EventSource | null = null
  let heard = Date.now()
  let timer = 0 // for the next attempt, or for the timeout of the stream
  let pause = first
  let link: Link = isOffline() ? 'ended' : 'connecting'
  let served: Alive | undefined // as of the latest stream
  let quiet: (() => void) | null = null // closes the stream of the hidden tab
  let ending = false
  let greeted = false
  let over = false
  let asked = false // for a seat
  const say = (now: Link) => {
    setOffline(now === 'ended')
    tell({
      link: (link = now),
      since: heard,
      editable: now === 'live' || (now === 'records' && served?.editable === true),
    })
  }
  const lose = () => say(link === 'records' || link === 'ended' ? 'ended' : 'gone')
  // finish loads the final state. swath waits until the stream is closed.
  const finish = () => {
    if (ending) return
    ending = true
    void loadFinalState(() => (handlers.end ?? handlers.again)?.({})).then(() => {
      ending = false
      if (over) return
      close()
      heard = Date.now()
      say('ended')
      wait()
    })
  }
  const later = (act: () => void, milliseconds: number) => {
    clearTimeout(timer)
    timer = window.setTimeout(act, milliseconds)
  }
  // again schedules another attempt. The delay is random, because all pages lose the coordinator at the same moment, and must not
  // all return at the same moment.
  const again = (act: () => void) => {
    later(act, pause * (1 + Math.random() / 2))
    pause = Math.min(2 * pause, longest)
  }
  const open = () => {
    if (source || ending || asked || over || document.hidden) return
    if (mine) return listen()
    asked = true
    void seat(true).then((s) => {
      asked = false
      if (mine || over || document.hidden) s!.leave()
      else mine = s
      if (mine && !over) listen()
    })
  }
  const listen = () => {
    const s = (source = new EventSource(rooted(`${path}${path.includes('?') ? '&' : '?'}final=true`)))
    const lost = () => {
      close()
      lose()
      wait()
    }
    later(lost, greeting)
    const hear = (event: string, handle: (data: unknown) => void) =>
      s.addEventListener(event, (e) => {
        heard = Date.now()
        later(lost, silence)
        handle(JSON.parse((e as MessageEvent<string>).data))
      })
    hear('hello', (data) => {
      const { running, version } = (served = data as Alive)
      pause = first
      const missed = mine?.brief ? link !== 'live' : greeted // between its turns, the page notices by the counts of trials
      say(running ? 'live' : 'records')
      if (missed) handlers.again?.(data)
      greeted = true
      renew(version)
      if (running && mine?.brief)
        window.setTimeout(() => {
          if (source !== s || ending) return
          close()
          leave()
          later(open, between)
        }, turn)
    })
    for (const [event, handle] of Object.entries({ ...handlers, end: finish })) hear(event, handle)
    hear('alive', () => undefined)
    s.onerror = () => {
      close()
      if (link === 'records' || link === 'ended' || link === 'gone')
        again(wait) // without a coordinator, the stream ends after the recorded data
      else wait() // perhaps only this stream was refused, for example because its sweep does not exist
    }
  }
  // wait asks whether a coordinator is running. It does not reopen the stream for that, because a new stream sends all output again.
  const wait = () =>
    void poll(AbortSignal.timeout(greeting)).then(
      ({ running, revision }) => {
        if (over || source || document.hidden) return
        if (link === 'ended' || link === 'gone' || (link === 'records' && running)) {
          say('connecting')
          return open()
        }
        if (link === 'records' && revision !== served?.revision) return open()
        if (!running) {
          say('records')
          pause = 2 * first
        }
        again(running ? open : wait)
      },
      () => {
        if (over || source || document.hidden) return
        lose()
        if (link === 'ended') pause = first // the next run may be short
        again(wait)
      },
    )
  const close = () => {
    source?.close()
    source = null
    quiet?.()
    quiet = null
    clearTimeout(timer)
  }
  // seen reconnects without a back-off when the tab is visible again, or when the network is back.
  const seen = () => {
    if (ending) return
    if (document.hidden) {
      away()
      return void (link === 'ended' || listenQuietly())
    }
    if (quiet) close()
    pause = first
    open()
  }
  const listenQuietly = async () => {
    const place = await seat(false, 'quiet')
    if (!place || over || quiet || !document.hidden) return place?.leave()
    const s = new EventSource(rooted('/api/events?quiet=true&final=true'))
    s.addEventListener('end', finish)
    s.onerror = close
    quiet = () => {
      s.close()
      place.leave()
    }
  }
  // Without a coordinator, no stream reports the effect of the user's change.
  const changed = () => {
    if (link === 'records') online()
  }
  const away = () => {
    close()
    leave()
  }
  const online = () => {
    close() // a stream over the previous network is dead, but the browser does not report it
    seen()
  }
  document.addEventListener('visibilitychange', seen)
  addEventListener('pageshow', seen)
  addEventListener('pagehide', away)
  addEventListener('online', online)
  addEventListener('changed', changed)
  seen()
  return () => {
    document.removeEventListener('visibilitychange', seen)
    removeEventListener('pageshow', seen)
    removeEventListener('pagehide', away)
    removeEventListener('online', online)
    removeEventListener('changed', changed)
    over = true
    close()
    if (mine?.brief) leave()
  }
}

export function useLive(path: string, handlers: Handlers): Live {
  const [live, set] = useState<Live>({ link: isOffline() ? 'ended' : 'connecting', since: Date.now(), editable: false })
  useEffect(
    () =>
      follow(path, handlers, (l) =>
        set((old) => (old.link === l.link && old.editable === l.editable && l.link !== 'gone' ? old : l)),
      ),
    [path],
  )
  return live
}
