// The head of a sweep's page: its state, its progress, and why it waits.

import { type Connection } from '../api/events'
import { type SweepDetails } from '../api/sweeps'
import { TrialKind, type Trials } from '../trials/trials'
import { useRerenderOnInterval } from '../ui/components'
import { formatElapsedAndRemaining } from '../ui/elapsed'
import { formatCount, formatWithCommas } from '../ui/format'
import { Link } from '../ui/link'
import { ProgressBar, SweepState } from '../ui/sweepstate'
import { PageControls, TextWithCode } from '../ui/textwithcode'
import { SweepOwner } from '../ui/users'
import { StatusWarnings } from '../ui/warnings'
import { sweepControls } from './sweepactions'

interface SweepStatusProps {
  sweep: SweepDetails
  connection: Connection
  trials: Trials | undefined // until they are loaded
  hasResults: boolean // whether the page shows the final results of a finished sweep
}

export function SweepStatus({ sweep, connection, trials, hasResults }: SweepStatusProps) {
  const renderCount = (count: number | undefined, text: string) =>
    count ? <span>{`${formatWithCommas(count)} ${text}`}</span> : null
  return (
    <section class="status">
      <h1 title={sweep.name}>{sweep.name}</h1>
      <SweepOwner owner={sweep.by} />
      {sweep.state === 'finished' && !hasResults ? (
        <span class="state pending">{connection.state === 'ended' ? 'results not loaded' : 'loading results'}</span>
      ) : (
        <SweepState sweep={sweep} alive={sweep.alive} />
      )}
      <ProgressBar sweep={sweep} />
      {sweep.running > 0 && <span>{sweep.running} running</span>}
      {sweep.failed > 0 && <span class="bad">{sweep.failed} failed</span>}
      {renderCount(trials?.countsByKind[TrialKind.stopped], 'stopped early')}
      {renderCount(trials?.countsByKind[TrialKind.diverged], 'diverged')}
      {renderCount(trials?.countsByKind[TrialKind.noResult], 'with no result')}
      {renderCount(trials?.infeasibleCount, 'infeasible')}
      {sweep.reused > 0 && <span>{sweep.reused} reused</span>}
      <ElapsedTime sweep={sweep} lastContact={connection.state === 'gone' ? connection.lastContact : undefined} />
      {sweep.description && <p class="about">{sweep.description}</p>}
      <PageControls.Provider value={sweepControls(sweep, connection.editable)}>
        {sweep.reason && <StatusMessage text={sweep.reason.replace(/^by /, `The sweep was ${sweep.state} by `)} />}
        {sweep.read_from && <ObjectiveSourceNote from={sweep.read_from} sweep={sweep} />}
        <StatusWarnings warnings={sweep.warnings} />
        {!sweep.alive && sweep.state === 'running' && (
          <StatusMessage text={`To continue the sweep, run \`swath resume ${sweep.name}\`.`} />
        )}
        {sweep.alive && sweep.state === 'running' && sweep.why && (
          <StatusMessage text={`The next trial is waiting: ${sweep.why}`} />
        )}
      </PageControls.Provider>
    </section>
  )
}

const StatusMessage = ({ text }: { text: string }) => (
  <p class="about">
    <TextWithCode text={text} />
  </p>
)

// ObjectiveSourceNote says where the objective is read. It is folded away after a few trials, unless the metric is
// ambiguous.
function ObjectiveSourceNote({ from, sweep }: { from: NonNullable<SweepDetails['read_from']>; sweep: SweepDetails }) {
  const best = sweep.best_line
  const trialLink = (index: number) => (
    <Link to={`/sweep/${encodeURIComponent(sweep.name)}/${index}`}>trial {index}</Link>
  )
  return (
    <details class="origin" open={sweep.finished < 3 || sweep.in_doubt}>
      <summary>where {from.metric} comes from</summary>
      <p>
        {from.metric}{' '}
        {from.line ? (
          <>
            is read from lines such as <code>{best?.line ?? from.line}</code>
            {best && <>, which has the best result, that of {trialLink(best.index)}</>}
            {best?.rule && ` (${best.rule})`}
          </>
        ) : from.logger ? (
          `comes from ${from.logger}, not from the script's output`
        ) : (
          'is reported by the script, not read from its output'
        )}{' '}
        ({formatCount(from.values, 'value')} in {trialLink(from.index)})
      </p>
    </details>
  )
}

// ElapsedTime shows how long the sweep has been running. If the coordinator is gone, the time stops at its last
// message.
function ElapsedTime({ sweep, lastContact }: { sweep: SweepDetails; lastContact: number | undefined }) {
  useRerenderOnInterval()
  return <span class="quiet">{formatElapsedAndRemaining(sweep, sweep.alive, lastContact)}</span>
}
