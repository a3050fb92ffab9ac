// The attempts of a trial, the reasons for its state, and its checkpoints.

import { type Attempt, type TrialDetails } from '../api/trials'
import { checkpointStep } from '../trials/labels'
import { useRerenderOnInterval } from '../ui/components'
import { formatBytes, formatDuration, formatTimestamp, secondsSince } from '../ui/format'

export function TrialHistory({ details }: { details: TrialDetails }) {
  useRerenderOnInterval()
  return (
    <section>
      <h2>Attempts</h2>
      {details.attempts.length > 0 && (
        <div class="scroll">
          <table class="list">
            <thead>
              <tr>
                <th>attempt</th>
                <th>worker</th>
                <th>started</th>
                <th>time</th>
                <th>result</th>
              </tr>
            </thead>
            <tbody>
              {details.attempts.map((a) => (
                <tr key={a.attempt}>
                  <td>{a.attempt}</td>
                  <td>{a.worker}</td>
                  <td>{a.started ? formatTimestamp(a.started) : '–'}</td>
                  <td>{a.started ? formatDuration(secondsSince(a.started, a.ended)) : '–'}</td>
                  <td title={a.message}>{describeAttempt(a, details)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      <h3>History</h3>
      <ul class="plain">
        {withoutRepetitions(details.explained).map((s, i) => (
          <li key={i}>{s}</li>
        ))}
      </ul>
      {details.checkpoints.length > 0 && (
        <p class="quiet">
          Checkpoints: {details.checkpoints.map((k) => `${checkpointStep(k.step)} (${formatBytes(k.size)})`).join(', ')}
        </p>
      )}
    </section>
  )
}

// describeAttempt says how an attempt has ended. That of a finished trial has the trial's state, which may be "diverged".
function describeAttempt(attempt: Attempt, details: TrialDetails): string | undefined {
  if (!attempt.ended) return attempt.started ? 'running' : 'waiting'
  const hasFinishedTrial = attempt === details.attempts[0] && details.trial?.state === 'finished'
  return hasFinishedTrial ? details.state : attempt.message || (attempt.class === 'ok' ? 'exit code 0' : attempt.class)
}

// withoutRepetitions drops the lines of a trial's explanation that the page shows elsewhere: its attempts, and its
// latest command. What several attempts ran differently stays under their numbers.
function withoutRepetitions(lines: string[]): string[] {
  const latestCommand = lines.findIndex((line) => line.startsWith('  command: '))
  const hasSeveralRuns = lines.filter((line) => line.startsWith('  command: ')).length > 1
  return lines.flatMap((line, i) => {
    const attempt = /^attempt \d+/.exec(line)?.[0]
    const isQueued = line.includes(': queued for a slot') // the table does not say so
    if (attempt && !isQueued) return hasSeveralRuns && lines[i + 1]?.startsWith('  ') ? [`${attempt}:`] : []
    const isPlainEnd = /^it finished on worker \S+( \(attempt \d+\))?$/.test(line)
    return i === latestCommand || isPlainEnd || (line === '  ran the same' && !hasSeveralRuns) ? [] : [line]
  })
}
