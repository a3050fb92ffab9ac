// The stream of events of a tab. It reconnects automatically, for example after a night, on another network, or after a
// restart of the coordinator.
//
// A browser allows six connections to a server for all its tabs together. So of many visible tabs, a few keep their
// streams. The others take turns: each opens its stream for a moment, again and again. A few hidden tabs have a quiet
// stream, to get the final state of a run.

import { useEffect, useRef, useState } from 'preact/hooks'
import { isOffline, reloadFinalStateAndWait, setOffline } from './offline'
import { type ServerStatus, fetchServerStatus } from './requests'
import { type Sweep, type Warning } from './sweeps'
import { type JsonNumber, type TrialRow } from './trials'
import { withUrlPrefix } from './urlprefix'

// records: no coordinator is running, so the data does not change. ended: swath has exited, and the page has its final
// state.
export type ConnectionState = 'connecting' | 'live' | 'records' | 'ended' | 'gone'

export interface Connection {
  state: ConnectionState
  lastContact: number // when the coordinator last sent something
  editable: boolean // whether sweeps can be tagged, removed and given more trials
}

// EventHandlers has a function for each kind of event. The coordinator does not send the event `again`: it means that
// the stream has reconnected, and that the page has missed the events in between. `end` takes its place when swath is
// about to exit.
type EventHandlers = Record<string, (data: unknown) => void>

// Milliseconds.
const helloTimeout = 10_000 // timeout for the first event of a new stream
const silenceTimeout = 40_000 // timeout between events: the coordinator sends an event at least every 15 s
const initialBackoff = 1500 // back-off before the second attempt; it doubles with each attempt
const maxBackoff = 10_000 // the longest back-off

const permanentStreams = 2 // streams of visible tabs that stay open, and of hidden ones
const turnDuration = 400 // how long a tab listens in its turn
const turnInterval = 1000 // and how long it then lets the others listen

// StreamLock is a tab's permission to have a stream open.
interface StreamLock {
  temporary: boolean // whether other tabs wait for it
  release(): void
}

let heldLock: StreamLock | null = null

const releaseStreamLock = (): void => {
  heldLock?.release()
  heldLock = null
}

// tryAcquireStreamLock returns a lock, or null if all are taken. If waitForTurn is set, it waits for a turn instead.
// Over HTTP/2, all tabs share one connection, so every tab gets a lock.
async function tryAcquireStreamLock(waitForTurn: boolean, lockNamePrefix = 'stream'): Promise<StreamLock | null> {
  const [page] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  if (!navigator.locks || page?.nextHopProtocol === 'h2') return { temporary: false, release: () => undefined }
  const requestLock = (name: string, ifAvailable: boolean) =>
    new Promise<StreamLock | null>((found) => {
      void navigator.locks.request(name, { ifAvailable }, (lock) =>
        lock ? new Promise<void>((release) => found({ temporary: !ifAvailable, release })) : found(null),
      )
    })
  for (let i = 0; i < permanentStreams; i++) {
    const free = await requestLock(`${lockNamePrefix} ${i}`, true)
    if (free) return free
  }
  return waitForTurn ? requestLock('turn', false) : null
}

// acquireInitialStreamLock takes a lock before the page is drawn. So its stream begins before its first requests, and
// no change falls between them.
export async function acquireInitialStreamLock(): Promise<void> {
  if (!document.hidden) heldLock = await tryAcquireStreamLock(false)
}

let version = '' // of the coordinator that served this page

// reloadIfVersionChanged reloads the page if the coordinator has another version now, unless the user would lose a text
// or a dialog.
function reloadIfVersionChanged(serverVersion: string): void {
  version ||= serverVersion
  if (serverVersion !== version && !document.querySelector('textarea, dialog[open]')) location.reload()
}

type Unsubscribe = () => void

// subscribeToEvents listens to events until the function that it returns is called.
export function subscribeToEvents(
  path: string,
  handlers: EventHandlers,
  onConnectionChange: (connection: Connection) => void,
): Unsubscribe {
  let source: EventSource | null = null
  let lastContact = Date.now()
  let timer = 0 // for the next attempt, or for the timeout of the stream
  let backoff = initialBackoff
  let state: ConnectionState = isOffline() ? 'ended' : 'connecting'
  let server: ServerStatus | undefined // as of the latest stream
  let closeQuietStream: (() => void) | null = null // closes the stream of the hidden tab
  let ending = false
  let greeted = false
  let wasRefused = false // whether the latest stream ended without a greeting
  let unsubscribed = false
  let awaitingLock = false
  const setState = (next: ConnectionState) => {
    setOffline(next === 'ended')
    onConnectionChange({
      state: (state = next),
      lastContact,
      editable: next === 'live' || (next === 'records' && server?.editable === true),
    })
  }
  const markDisconnected = () => setState(state === 'records' || state === 'ended' ? 'ended' : 'gone')
  // onServerExit loads the final state. swath waits until the stream is closed.
  const onServerExit = () => {
    if (ending) return
    ending = true
    void reloadFinalStateAndWait(() => (handlers.end ?? handlers.again)?.({})).then(() => {
      ending = false
      if (unsubscribed) return
      close()
      lastContact = Date.now()
      setState('ended')
      pollServer()
    })
  }
  const schedule = (action: () => void, milliseconds: number) => {
    clearTimeout(timer)
    timer = window.setTimeout(action, milliseconds)
  }
  // retryWithBackoff schedules another attempt. The delay is random, because all pages lose the coordinator at the same
  // moment, and must not all return at the same moment.
  const retryWithBackoff = (action: () => void) => {
    schedule(action, backoff * (1 + Math.random() / 2))
    backoff = Math.min(2 * backoff, maxBackoff)
  }
  const open = () => {
    if (source || ending || awaitingLock || unsubscribed || document.hidden) return
    if (heldLock) return listen()
    awaitingLock = true
    void tryAcquireStreamLock(true).then((s) => {
      awaitingLock = false
      if (heldLock || unsubscribed || document.hidden) s!.release()
      else heldLock = s
      if (heldLock && !unsubscribed) listen()
    })
  }
  const listen = () => {
    const s = (source = new EventSource(withUrlPrefix(`${path}${path.includes('?') ? '&' : '?'}final=true`)))
    const onTimeout = () => {
      close()
      markDisconnected()
      pollServer()
    }
    wasRefused = true
    schedule(onTimeout, helloTimeout)
    const addHandler = (event: string, handle: (data: unknown) => void) =>
      s.addEventListener(event, (e) => {
        lastContact = Date.now()
        schedule(onTimeout, silenceTimeout)
        handle(JSON.parse((e as MessageEvent<string>).data))
      })
    addHandler('hello', (data) => {
      const { running, version } = (server = data as ServerStatus)
      backoff = initialBackoff
      // Between its turns, the page notices by the counts of trials.
      const missed = heldLock?.temporary ? state !== 'live' : greeted
      wasRefused = false
      setState(running ? 'live' : 'records')
      if (missed) handlers.again?.(data)
      greeted = true
      reloadIfVersionChanged(version)
      if (running && heldLock?.temporary)
        window.setTimeout(() => {
          if (source !== s || ending) return
          close()
          releaseStreamLock()
          schedule(open, turnInterval)
        }, turnDuration)
    })
    for (const [event, handle] of Object.entries({ ...handlers, end: onServerExit })) addHandler(event, handle)
    addHandler('alive', () => undefined)
    s.onerror = () => {
      close()
      // Without a coordinator, the stream ends after the recorded data. With one, perhaps only this stream was
      // refused, for example because its sweep does not exist.
      if (state === 'records' || state === 'ended' || state === 'gone') retryWithBackoff(pollServer)
      else pollServer()
    }
  }
  // pollServer asks whether a coordinator is running. It does not reopen the stream for that, because a new stream
  // sends all output again.
  const pollServer = () =>
    void fetchServerStatus(AbortSignal.timeout(helloTimeout)).then(
      ({ running, revision }) => {
        if (unsubscribed || source || document.hidden) return
        if (wasRefused && state !== 'ended' && state !== 'gone') {
          greeted = true
          handlers.again?.({}) // its sweep may have been removed
        }
        if (state === 'ended' || state === 'gone' || (state === 'records' && running)) {
          setState('connecting')
          return open()
        }
        if (state === 'records' && revision !== server?.revision) return open()
        if (!running) {
          setState('records')
          backoff = 2 * initialBackoff
        }
        retryWithBackoff(running ? open : pollServer)
      },
      () => {
        if (unsubscribed || source || document.hidden) return
        markDisconnected()
        if (state === 'ended') backoff = initialBackoff // the next run may be short
        retryWithBackoff(pollServer)
      },
    )
  const close = () => {
    source?.close()
    source = null
    closeQuietStream?.()
    closeQuietStream = null
    clearTimeout(timer)
  }
  // onVisibilityChange reconnects without a back-off when the tab is visible again, or when the network is back.
  const onVisibilityChange = () => {
    if (ending) return
    if (document.hidden) {
      disconnect()
      return void (state === 'ended' || listenQuietly())
    }
    if (closeQuietStream) close()
    backoff = initialBackoff
    open()
  }
  const listenQuietly = async () => {
    const lock = await tryAcquireStreamLock(false, 'quiet')
    if (!lock || unsubscribed || closeQuietStream || !document.hidden) return lock?.release()
    const s = new EventSource(withUrlPrefix('/api/events?quiet=true&final=true'))
    s.addEventListener('end', onServerExit)
    s.onerror = close
    closeQuietStream = () => {
      s.close()
      lock.release()
    }
  }
  // Without a coordinator, no stream reports the effect of the user's change.
  const onUserChange = () => {
    if (state === 'records') reconnect()
  }
  const disconnect = () => {
    close()
    releaseStreamLock()
  }
  const reconnect = () => {
    close() // a stream over the previous network is dead, but the browser does not report it
    onVisibilityChange()
  }
  document.addEventListener('visibilitychange', onVisibilityChange)
  addEventListener('pageshow', onVisibilityChange)
  addEventListener('pagehide', disconnect)
  addEventListener('online', reconnect)
  addEventListener('changed', onUserChange)
  onVisibilityChange()
  return () => {
    document.removeEventListener('visibilitychange', onVisibilityChange)
    removeEventListener('pageshow', onVisibilityChange)
    removeEventListener('pagehide', disconnect)
    removeEventListener('online', reconnect)
    removeEventListener('changed', onUserChange)
    unsubscribed = true
    close()
    if (heldLock?.temporary) releaseStreamLock()
  }
}

export function useEventStream(path: string, handlers: EventHandlers): Connection {
  const latest = useRef(handlers)
  latest.current = handlers
  const [connection, set] = useState<Connection>({
    state: isOffline() ? 'ended' : 'connecting',
    lastContact: Date.now(),
    editable: false,
  })
  useEffect(
    () =>
      subscribeToEvents(path, latest.current, (l) =>
        set((old) => (old.state === l.state && old.editable === l.editable && l.state !== 'gone' ? old : l)),
      ),
    [path],
  )
  return connection
}

// Revision identifies the state of sweeps, apart from what their running trials report.
export interface Revision {
  settings: number
  annotations: number
  progress: number
}

export interface RevisionUpdate {
  revision: Revision
  reported_at?: number // while trials run: columns that were read earlier may lack some of their values
}

export interface TrialUpdate {
  kind: number
  eligible: number
  configuration: number
  cells: Record<string, JsonNumber> // by the name of the column; a category has its literal
}

export interface ProgressUpdate extends RevisionUpdate {
  sweep: Sweep
  running: TrialRow[]
  ended: TrialRow[] | null // null if there were too many to send
  more: Record<number, TrialUpdate> | null // by the trial's index
  warnings: Warning[]
  workers: number
  slots: number
  rest: number // milliseconds
}
