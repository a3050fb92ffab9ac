// The frame of every page: the header, and notices about the connection.

import { type ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { type Connection } from '../api/events'
import { useFetchedJson } from '../api/hooks'
import { currentUser, hasBrowserLogin, role, sendDelete } from '../api/requests'
import { type Sweep } from '../api/sweeps'
import { type Theme, theme } from '../draw/colors'
import { ErrorMessage } from './components'
import { ConfirmButton } from './confirm'
import { formatTimestamp } from './format'
import { Link } from './link'
import { LoggedInUser, OwnershipNotice, ShowsUsers, hasSeveralUsers } from './users'

interface PageProps {
  breadcrumbs: [title: string, path: string][]
  connection?: Connection
  actions?: ComponentChildren
  allSweeps?: Sweep[] // loaded if not given, to find out whether there are several users
  children?: ComponentChildren
}

export function Page({ breadcrumbs, connection, actions, allSweeps, children }: PageProps) {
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

// loadingPage stands in for a page whose data has not arrived, or no longer exists.
export const loadingPage = (props: PageProps, error: string | undefined) => (
  <Page {...props}>
    {error ? <ErrorMessage error={error} /> : <p class="empty">Loading…</p>}
    {error && <Link to="/">All sweeps</Link>}
  </Page>
)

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
