// Components that several pages share.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Sweep, ownerNote } from './api'
import { duration, since, when, whole } from './format'
import { Link } from './link'
import { type Live } from './live'
import { type Change, type Model } from './model'
import { type Theme, theme } from './colors'

export function Page({
  path,
  live,
  actions,
  children,
}: {
  path: [string, string][]
  live?: Live
  actions?: ComponentChildren
  children: ComponentChildren
}) {
  const last = path[path.length - 1]
  useEffect(() => {
    document.title = last ? `${path.map((p) => p[0]).join(' / ')} · swath` : 'swath'
  })
  return (
    <>
      <a class="skip" href="#main">
        Skip to content
      </a>
      <header class="top">
        <nav aria-label="Breadcrumb">
          <Link to="/" class="brand">
            swath
          </Link>
          {path.map(([name, to], i) => (
            <span key={to}>
              <i aria-hidden="true">/</i>
              {i === path.length - 1 ? (
                <span aria-current="page" title={name}>
                  {name}
                </span>
              ) : (
                <Link to={to}>{name}</Link>
              )}
            </span>
          ))}
        </nav>
        <div class="controls">
          {actions}
          <ThemeButton />
        </div>
      </header>
      {live?.link === 'gone' && (
        <p class="banner" role="alert">
          The coordinator has not responded since {when(new Date(live.since).toISOString())}. This page shows the data
          from then, and reconnects automatically. If the run has ended, <code>swath ui</code> shows its results.
        </p>
      )}
      {live?.link === 'ended' && (
        <p class="banner calm" role="status" tabIndex={-1}>
          swath has exited, and this page shows the final state. To open other pages, explore further or make changes,
          run <code>swath ui</code>. The page reconnects automatically.
        </p>
      )}
      {live?.link === 'records' && !live.editable && (
        <p class="banner calm" role="status">
          No coordinator is running, so you can only view past sweeps. To start a coordinator, run{' '}
          <code>swath coordinator</code> or <code>swath run FILE</code>.
        </p>
      )}
      <main id="main">{children}</main>
    </>
  )
}

function ThemeButton() {
  const [chosen, set] = useState(theme.chosen)
  const next: Record<Theme, Theme> = { auto: 'dark', dark: 'light', light: 'auto' }
  const name = { auto: 'system', dark: 'dark', light: 'light' }[chosen]
  return (
    <button
      class="quiet theme"
      title={`Theme: ${name}`}
      aria-label={`Theme: ${name}`}
      onClick={() => {
        theme.choose(next[chosen])
        set(next[chosen])
      }}
    >
      <i class={chosen} />
    </button>
  )
}

// useChanges renders a component again after changes of a model. It lets the drawings go first, because the user looks at them.
export function useChanges(model: Model, changes: Change[]): void {
  const [, again] = useState(0)
  useLayoutEffect(() => {
    // a later subscription would miss a change that a parent makes while it mounts
    let frame = 0
    let timer = 0
    const off = model.on((what) => {
      if (frame || !changes.includes(what)) return
      frame = requestAnimationFrame(() => {
        timer = window.setTimeout(() => {
          frame = 0
          again((n) => n + 1)
        })
      })
    })
    return () => {
      off()
      cancelAnimationFrame(frame)
      clearTimeout(timer)
    }
  }, [model])
}

// useTheme renders a component again when the colors change. Figures do this themselves.
export function useTheme(): void {
  const [, again] = useState(0)
  useEffect(() => {
    const changed = () => again((n) => n + 1)
    addEventListener('theme', changed)
    return () => removeEventListener('theme', changed)
  }, [])
}

// Pairs is a list of names with their values. Unless full is set, long values are shortened first, then names. Short values are never
// shortened.
export function Pairs({ list, full }: { list: [string, string, ComponentChildren?][]; full?: boolean }) {
  const long = full && list.some(([name, text]) => name.length + text.length > 30)
  return (
    <dl class={long ? 'values full' : 'values'}>
      {list.map(([name, text, more]) => (
        <div key={name}>
          <dt title={name}>{name}</dt>
          <dd title={text} class={text.length > 12 ? 'long' : ''}>
            {text}
            {more}
          </dd>
        </div>
      ))}
    </dl>
  )
}

// Progress is a bar with the states of a sweep's trials.
export function Progress({ sweep }: { sweep: Sweep }) {
  const ended = sweep.finished + sweep.failed + sweep.cancelled
  const total = Math.max(sweep.total, ended + sweep.running, 1)
  const part = (n: number) => ({ width: `${(100 * n) / total}%` })
  const text = sweep.total < 0 ? `${whole(ended)} ended` : `${whole(ended)} of ${whole(sweep.total)}`
  return (
    <span class="progress" role="img" aria-label={`${text}, ${sweep.failed} failed, ${sweep.running} running`}>
      <span class="bar">
        <i class="finished" style={part(sweep.finished)} />
        <i class="failed" style={part(sweep.failed)} />
        <i class="cancelled" style={part(sweep.cancelled)} />
        <i class="running" style={part(sweep.running)} />
      </span>
      <span class="number">{text}</span>
    </span>
  )
}

type Asked = {
  title: string
  text: string
  action: string
  danger?: boolean
  main?: boolean
  by?: string | undefined
  run(): Promise<unknown>
}

// Ask is a button that says what will happen, and asks for confirmation, before an action that may affect others.
// by is the owner of the sweep that the action changes.
// The key closes an open question when another button takes its place. Otherwise Stop would become Rerun when the trial ends.
export const Ask = (p: Asked) => <Question key={p.title} {...p} />

function Question({ title, text, action, danger, main, by, run }: Asked) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [error, setError] = useState('')
  const [busy, setBusy] = useState(false)
  const go = async () => {
    setBusy(true)
    setError('')
    try {
      await run()
      dialog.current?.close()
    } catch (e) {
      const { message } = e as Error
      if (dialog.current) setError(message)
      else alert(`${title}: ${message}`) // the sweep has changed meanwhile, and this button has gone
    }
    setBusy(false)
  }
  return (
    <>
      <button
        class={main ? 'main' : ''}
        onClick={() => {
          setError('')
          dialog.current?.showModal()
        }}
      >
        {title}
      </button>
      <dialog ref={dialog} aria-label={title}>
        <h2>{title}</h2>
        <p>
          {ownerNote(by)}
          {text}
        </p>
        {error && (
          <p class="error" role="alert">
            {error}
          </p>
        )}
        <div class="buttons">
          <button onClick={() => dialog.current?.close()}>Close</button>
          <button class={danger ? 'danger' : 'main'} disabled={busy} onClick={() => void go()}>
            {action}
          </button>
        </div>
      </dialog>
    </>
  )
}

// stateOf returns the state of a sweep. A sweep is interrupted if it has not ended, but no coordinator is running.
export const stateOf = (s: Sweep, alive: boolean): string =>
  !alive && (s.state === 'running' || s.state === 'cancelling') ? 'interrupted' : s.state

export function SweepState({ sweep, alive }: { sweep: Sweep; alive: boolean }) {
  const state = stateOf(sweep, alive)
  return <span class={`state ${state}`}>{state}</span>
}

// took says how long a sweep has been running, and estimates the time that is left.
export function took(s: Sweep, alive: boolean, now = Date.now()): string {
  if (!alive && !s.ended) return ''
  const seconds = since(s.created, s.ended ?? new Date(now).toISOString())
  const ended = s.finished + s.failed + s.cancelled - s.reused
  const left = s.total - s.finished - s.failed - s.cancelled
  const rest =
    s.state === 'running' && s.total > 0 && ended >= 3 && left > 0
      ? `, about ${duration((seconds / ended) * left)} left`
      : ''
  return duration(seconds) + rest
}

// useClock renders a component again every second, so that its times are up to date.
export function useClock(every = 1000): void {
  const [, tick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => document.hidden || tick((n) => n + 1), every)
    return () => clearInterval(timer)
  }, [every])
}

export const Problem = ({ error }: { error: string }) => (
  <p class="error" role="alert">
    {error}
  </p>
)
