// The start page: the sweeps with their progress, and the workers.

import { useCallback, useEffect, useRef, useState } from 'preact/hooks'
import { useEventStream } from '../api/events'
import { getJsonWhenOnline, userMaySubmit } from '../api/requests'
import { type Home } from '../api/sweeps'
import { ErrorMessage, useRerenderOnInterval } from '../ui/components'
import { Link } from '../ui/link'
import { Page } from '../ui/page'
import { hasSeveralUsers } from '../ui/users'
import { SweepList } from './sweeplist'
import { WorkerList } from './workerlist'

// useHome follows the start page's data. It also requests the data, because there are no events without a coordinator.
function useHome() {
  const [home, setHome] = useState<Home | null>(null)
  const [error, setError] = useState('')
  // A response may be older than an event that overtook it, and the coordinator sends no event twice.
  const updateCountRef = useRef(0)
  const load = useCallback(() => {
    const update = ++updateCountRef.current
    getJsonWhenOnline<Home>('/api/home').then(
      (loaded) => update === updateCountRef.current && setHome(loaded),
      (e: Error) => setError(e.message),
    )
  }, [])
  useEffect(load, [load])
  const onEvent = (data: unknown) => {
    updateCountRef.current++
    setHome(data as Home)
  }
  return { home, error, connection: useEventStream('/api/events', { home: onEvent, again: load }) }
}

export function HomePage() {
  const { home, error, connection } = useHome()
  useRerenderOnInterval()
  const running = home?.running === true && connection.state !== 'ended'
  if (!home)
    return (
      <Page breadcrumbs={[]} connection={connection} allSweeps={[]}>
        {error ? <ErrorMessage error={error} /> : <p class="empty">Loading…</p>}
      </Page>
    )
  const showUsers = hasSeveralUsers(home.sweeps)
  return (
    <Page
      breadcrumbs={[]}
      connection={connection}
      allSweeps={home.sweeps}
      actions={
        running &&
        connection.state !== 'gone' &&
        userMaySubmit() && (
          <Link to="/new" class="button main">
            New sweep
          </Link>
        )
      }
    >
      <section aria-label="Sweeps">
        <header class="head">
          <h1>Sweeps</h1>
          <span class="quiet">{home.home}</span>
        </header>
        {home.sweeps.length === 0 ? (
          <p class="empty">
            No sweeps yet.{' '}
            {userMaySubmit() && (
              <>
                {home.running ? (
                  <>
                    <Link to="/new">Submit a sweep here</Link>, or run
                  </>
                ) : (
                  'Run'
                )}{' '}
                <code>swath {home.running ? 'submit' : 'run'} @quickstart</code> in a terminal.
              </>
            )}
          </p>
        ) : (
          <SweepList
            sweeps={home.sweeps}
            alive={running}
            showOwner={showUsers}
            lastContact={connection.state === 'gone' ? connection.lastContact : undefined}
          />
        )}
      </section>
      <WorkerList home={home} showUsers={showUsers} />
    </Page>
  )
}
