// Which parameters matter: each one's share of the objective's variance, with its interval.

import { useState } from 'preact/hooks'
import { type Importances, Refused, type SweepDetails, get, query, sweepPath } from './api'
import { plural, shortNames } from './format'
import { usePaced } from './pace'
import { Prose } from './prose'

const mostCharted = 10

// useImportances loads the importances among the trials that match a filter, and again when the stamp changes. A null filter loads nothing.
export function useImportances(sweep: SweepDetails, where: string | null, stamp: string): Importances | null {
  const [found, setFound] = useState<Importances | null>(null)
  usePaced(
    async () => {
      if (!sweep.metric || !sweep.goal || where === null) return setFound(null)
      // If the coordinator does not answer, the previous estimate stays.
      setFound(
        await get<Importances>(sweepPath(sweep.id) + '/importance' + query({ where })).catch((e: Error) => {
          if (e instanceof Refused) return null
          throw e
        }),
      )
    },
    [stamp, where, sweep.metric],
    2000,
  )
  return found
}

const percent = (share: number) => `${Math.round(100 * share)}%`

// ImportanceChart draws a bar for each parameter. A single parameter has nothing to be compared with.
export function ImportanceChart({ found }: { found: Importances | null }) {
  if (!found || found.parameters.length < 2) return null
  const short = shortNames(found.parameters.map((p) => p.parameter))
  const left = found.parameters.length - mostCharted
  return (
    <section aria-label="Parameter importance">
      <h2>
        Parameter importance<span>gray: no proven effect</span>
      </h2>
      <table class="intervals shares">
        <thead>
          <tr>
            <th>parameter</th>
            <th>share</th>
            <th>95% interval</th>
          </tr>
        </thead>
        <tbody>
          {found.parameters.slice(0, mostCharted).map((p) => (
            <tr key={p.parameter} title={`${p.parameter}: ${percent(p.low)} to ${percent(p.high)}`}>
              <td>{short.get(p.parameter)}</td>
              <td class="number">{percent(p.importance)}</td>
              <td class="place">
                <span
                  role="img"
                  aria-label={`${percent(p.low)} to ${percent(p.high)}`}
                  class={p.low > 0 ? 'proven' : ''}
                  style={{ width: `${100 * p.importance}%` }}
                />
                <u style={{ left: `${100 * p.low}%`, width: `${100 * (p.high - p.low)}%` }} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <p class="quiet">
        The <Prose text={found.note} />.{left > 0 && ` Not shown: ${plural(left, 'less important parameter')}.`}
      </p>
    </section>
  )
}
