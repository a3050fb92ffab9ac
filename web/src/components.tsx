// Components that several pages share.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type Sweep, currentUser, hasBrowserLogin, otherOwnerNotice, role, sendDelete } from './api'
import { formatTimestamp, formatWithCommas } from './format'
import { Link } from './link'
import { type Connection } from './events'
import { type ModelChange, type SweepModel } from './model'
import { type Theme, theme } from './colors'
import { LoggedInUser, OwnershipNotice, ShowsUsers, hasSeveralUsers } from './users'
import { useFetchedJson } from './winner'

export function Page({
  breadcrumbs,
  connection,
  actions,
  allSweeps,
  children,
}: {
  breadcrumbs: [title: string, path: string][]
  connection?: Connection
  actions?: ComponentChildren
  allSweeps?: Sweep[] // loaded if not given, to find out whether there are several users
  children: ComponentChildren
}) {
  const loadedSweeps = useFetchedJson<Sweep[]>(allSweeps ? '' : '/api/sweeps', '')
  const last = breadcrumbs[breadcrumbs.length - 1]
  useEffect(() => {
    document.title = last ? `${breadcrumbs.map((p) => p[0]).join(' / ')} · swath` : 'swath'
  })
  return (
    <ShowsUsers.Provider value={hasSeveralUsers(allSweeps ?? loadedSweeps ?? [])}>
      <a class="skip" href="#main">
        Skip to content
      </a>
      <header class="top">
        <nav aria-label="Breadcrumb">
          <Link to="/" class="brand">
            swath
          </Link>
          {breadcrumbs.map(([name, to], i) => (
            <span key={to}>
              <i aria-hidden="true">/</i>
              {i === breadcrumbs.length - 1 ? (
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
          <LoggedInUser />
          {hasBrowserLogin && <LogOutButton />}
          <ThemeButton />
        </div>
      </header>
      {connection?.state === 'gone' && (
        <p class="banner" role="alert">
          The coordinator has not responded since {formatTimestamp(new Date(connection.lastContact).toISOString())}.
          This page shows the data from then, and reconnects automatically. If the run has ended, <code>swath ui</code>{' '}
          shows its results.
        </p>
      )}
      {connection?.state === 'ended' && (
        <p class="banner calm" role="status" tabIndex={-1}>
          swath has exited, and this page shows the final state. To open other pages, explore further or make changes,
          run <code>swath ui</code>. The page reconnects automatically.
        </p>
      )}
      {connection?.state === 'records' && !connection.editable && (
        <p class="banner calm" role="status">
          No coordinator is running, so you can only view past sweeps. To start a coordinator, run{' '}
          <code>swath coordinator</code> or <code>swath run FILE</code>.
        </p>
      )}
      <main id="main">{children}</main>
    </ShowsUsers.Provider>
  )
}

function LogOutButton() {
  return (
    <span class="logout">
      <ConfirmButton
        title="Log out"
        text={
          <>
            You are logged in as {currentUser} ({role}). To log in again, you need a link that has not expired or been
            used up. <OwnershipNotice />
          </>
        }
        action="Log out"
        run={() => sendDelete('/api/login').then(() => location.reload())}
      />
    </span>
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

// useRerenderOnChange renders a component again after changes of a model. It lets the drawings go first, because the
// user looks at them.
export function useRerenderOnChange(model: SweepModel, changes: ModelChange[]): void {
  const [, rerender] = useState(0)
  useLayoutEffect(() => {
    // a later subscription would miss a change that a parent makes while it mounts
    let frame = 0
    let timer = 0
    const unsubscribe = model.subscribe((change) => {
      if (frame || !changes.includes(change)) return
      frame = requestAnimationFrame(() => {
        timer = window.setTimeout(() => {
          frame = 0
          rerender((n) => n + 1)
        })
      })
    })
    return () => {
      unsubscribe()
      cancelAnimationFrame(frame)
      clearTimeout(timer)
    }
  }, [model])
}

// useRerenderOnTheme renders a component again when the colors change. Figures do this themselves.
export function useRerenderOnTheme(): void {
  const [, rerender] = useState(0)
  useEffect(() => {
    const onThemeChange = () => rerender((n) => n + 1)
    addEventListener('theme', onThemeChange)
    return () => removeEventListener('theme', onThemeChange)
  }, [])
}

// NameValueList is a list of names with their values. Unless untruncated is set, long values are shortened first, then
// names. Short values are never shortened.
export function NameValueList({
  list,
  untruncated,
}: {
  list: [name: string, value: string, suffix?: ComponentChildren][]
  untruncated?: boolean
}) {
  const long = untruncated && list.some(([name, text]) => name.length + text.length > 30)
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

// ProgressBar is a bar with the states of a sweep's trials.
export function ProgressBar({ sweep }: { sweep: Sweep }) {
  const ended = sweep.finished + sweep.failed + sweep.cancelled
  const total = Math.max(sweep.total, ended + sweep.running, 1)
  const widthStyle = (n: number) => ({ width: `${(100 * n) / total}%` })
  const text =
    sweep.total < 0
      ? `${formatWithCommas(ended)} ended`
      : `${formatWithCommas(ended)} of ${formatWithCommas(sweep.total)}`
  return (
    <span class="progress" role="img" aria-label={`${text}, ${sweep.failed} failed, ${sweep.running} running`}>
      <span class="bar">
        <i class="finished" style={widthStyle(sweep.finished)} />
        <i class="failed" style={widthStyle(sweep.failed)} />
        <i class="cancelled" style={widthStyle(sweep.cancelled)} />
        <i class="running" style={widthStyle(sweep.running)} />
      </span>
      <span class="number">{text}</span>
    </span>
  )
}

type ConfirmButtonProps = {
  title: string
  text: ComponentChildren
  action: string
  danger?: boolean
  main?: boolean
  owner?: string | undefined
  run(): Promise<unknown>
}

// ConfirmButton is a button that says what will happen, and asks for confirmation, before an action that may affect
// others. owner submitted the sweep that the action changes. The key closes an open dialog when another button takes
// its place. Otherwise Stop would become Rerun when the trial ends.
export const ConfirmButton = (p: ConfirmButtonProps) => <ButtonWithDialog key={p.title} {...p} />

function ButtonWithDialog({ title, text, action, danger, main, owner, run }: ConfirmButtonProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [error, setError] = useState('')
  const [busy, setBusy] = useState(false)
  const confirm = async () => {
    setBusy(true)
    setError('')
    try {
      await run()
      dialog.current?.close()
    } catch (e) {
      const { message } = e as Error
      // The dialog is gone if the sweep has changed meanwhile.
      if (dialog.current) setError(message)
      else alert(`${title}: ${message}`)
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
          {otherOwnerNotice(owner)}
          {text}
        </p>
        {error && (
          <p class="error" role="alert">
            {error}
          </p>
        )}
        <div class="buttons">
          <button onClick={() => dialog.current?.close()}>Close</button>
          <button class={danger ? 'danger' : 'main'} disabled={busy} onClick={() => void confirm()}>
            {action}
          </button>
        </div>
      </dialog>
    </>
  )
}

// displayedSweepState returns the state of a sweep. A sweep is interrupted if it has not ended, but no coordinator is
// running.
export const displayedSweepState = (sweep: Sweep, coordinatorIsRunning: boolean): string =>
  !coordinatorIsRunning && (sweep.state === 'running' || sweep.state === 'cancelling') ? 'interrupted' : sweep.state

export function SweepState({ sweep, alive }: { sweep: Sweep; alive: boolean }) {
  const state = displayedSweepState(sweep, alive)
  return <span class={`state ${state}`}>{state}</span>
}

// useRerenderOnInterval renders a component again every second, so that its times are up to date.
export function useRerenderOnInterval(milliseconds = 1000): void {
  const [, tick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => document.hidden || tick((n) => n + 1), milliseconds)
    return () => clearInterval(timer)
  }, [milliseconds])
}

export const ErrorMessage = ({ error }: { error: string }) => (
  <p class="error" role="alert">
    {error}
  </p>
)
