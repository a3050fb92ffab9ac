// The start page's list of workers.

import { queryString } from '../api/paths'
import { isAdmin, postAndDispatchChanged } from '../api/requests'
import { type Home, type Worker } from '../api/sweeps'
import { ConfirmButton } from '../ui/confirm'
import { formatBytes, formatCount, formatNumber, formatTimestamp } from '../ui/format'
import { Link } from '../ui/link'
import { TextWithCode, withoutBackquotes } from '../ui/textwithcode'

const isConnected = (w: Worker): boolean => w.state !== 'away' && w.state !== 'lost'

export function WorkerList({ home, showUsers }: { home: Home; showUsers: boolean }) {
  const all = [...home.workers, ...(home.lost_workers ?? [])]
  const connected = all.filter(isConnected)
  const running = connected.reduce((sum, w) => sum + w.running, 0)
  const slots = connected.reduce((sum, w) => sum + w.slots, 0)
  return (
    <section aria-label="Workers">
      <header class="head">
        <h1>Workers</h1>
        {connected.length > 0 && (
          <span class="quiet">
            {running} of {formatCount(slots, 'slot')} in use
          </span>
        )}
      </header>
      {connected.length === 0 && <p class="empty">{home.running ? <HowToConnect /> : 'No worker is connected.'}</p>}
      {all.length > 0 && (
        <div class="scroll">
          <table class="list workers">
            <thead>
              <tr>
                <th>name</th>
                <th>state</th>
                <th>running</th>
                {showUsers && <th>users</th>}
                <th>cores</th>
                <th>memory</th>
                <th>GPUs</th>
                <th>labels</th>
                <th />
              </tr>
            </thead>
            <tbody>
              {all.map((w) => (
                <WorkerRow worker={w} showUsers={showUsers} key={w.id} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  )
}

const HowToConnect = () => (
  <>
    No worker is connected, so no trial can start. On the coordinator's machine, run <code>swath worker</code>. On
    another machine, run the <code>swath worker --join</code> command that <code>swath token create</code> prints
    {isAdmin() ? '' : ' for an admin'}.
  </>
)

function WorkerRow({ worker: w, showUsers }: { worker: Worker; showUsers: boolean }) {
  const labels = Object.entries(w.labels ?? {}).filter(([k]) => !['os', 'arch', 'host', 'gpu'].includes(k))
  const details = [w.reason, ...(w.exclusions ?? []), w.gpu_note].filter(Boolean).join('\n')
  return (
    <tr>
      <td title={w.id}>{w.name}</td>
      <td>
        <span class={`state ${w.state}`}>{w.state}</span>
        {w.lost && <span class="quiet"> since {formatTimestamp(w.lost)}</span>}
        {w.trouble && (
          <div class="trouble" title={withoutBackquotes(details)}>
            <TextWithCode text={w.trouble} />
          </div>
        )}
      </td>
      <td data-label="running">
        <span class="slots" aria-hidden="true">
          {Array.from({ length: Math.min(w.slots, 16) }, (_, i) => (
            <i key={i} class={i < w.running ? 'full' : ''} />
          ))}
        </span>{' '}
        {w.running} of {w.slots}
        {Object.entries(w.trials ?? {}).map(([sweep, indices]) => (
          <TrialsLink key={sweep} sweep={sweep} indices={indices} />
        ))}
      </td>
      {showUsers && (
        <td class="users" data-label="users">
          {Object.entries(w.running_by ?? {}).map(([user, count]) => (
            <div class="counted" key={user}>
              <span title={user}>{user}</span> <span class="quiet">{formatCount(count, 'trial')}</span>
            </div>
          ))}
        </td>
      )}
      <td data-label="cores">{formatNumber(w.cpus)}</td>
      <td data-label="memory">{formatBytes(w.memory)}</td>
      <td data-label="GPUs" title={w.gpu_note}>
        {w.gpus.length === 0
          ? '–'
          : w.gpus.map((g) => (
              <div key={g.id}>
                {g.index}: {g.model ?? 'GPU'}
                {g.busy ? (
                  <span class="quiet" title={g.busy}>
                    {' '}
                    unavailable
                  </span>
                ) : (
                  ''
                )}
              </div>
            ))}
      </td>
      <td data-label="labels">{labels.map(([k, v]) => `${k}=${v}`).join(', ')}</td>
      <td class="end">{isAdmin() && <AdmissionButton worker={w} />}</td>
    </tr>
  )
}

// TrialsLink leads to one trial, or to the sweep with a filter for several.
function TrialsLink({ sweep, indices }: { sweep: string; indices: number[] }) {
  const isSingle = indices.length === 1
  const selection = isSingle ? `/${indices[0]}` : queryString({ where: `index in [${indices.join(', ')}]` })
  return (
    <div class="counted">
      <span title={sweep}>{sweep}</span>{' '}
      <Link to={`/sweep/${encodeURIComponent(sweep)}${selection}`}>
        {isSingle ? `trial ${indices[0]}` : formatCount(indices.length, 'trial')}
      </Link>
    </div>
  )
}

function AdmissionButton({ worker: w }: { worker: Worker }) {
  const actionHandler = (action: string) => () =>
    postAndDispatchChanged(`/api/workers/${encodeURIComponent(w.id)}/${action}`)
  if (w.cordoned) {
    const text = `${w.name} gets new trials again${isConnected(w) ? '' : ' when it reconnects'}.`
    return <ConfirmButton title="Admit" action="Admit" text={text} run={actionHandler('admit')} />
  }
  if (w.lost) return null
  const outlook = w.running
    ? `Its ${formatCount(w.running, 'running trial')} can finish.`
    : 'No trial is running there.'
  return (
    <ConfirmButton
      title="Drain"
      action="Drain"
      text={`${w.name} gets no new trials. ${outlook}`}
      run={actionHandler('drain')}
    />
  )
}
