// The warnings about a sweep. Their level decides where they are shown.

import { type Warning } from './api'
import { Prose } from './prose'

const hints = (w: Warning): string[] => w.hint?.split('\n') ?? []

// StatusWarnings shows the warnings and notes that do not affect the results.
export function StatusWarnings({ warnings }: { warnings: Warning[] }) {
  const line = (w: Warning) => [w.message, ...hints(w)].join('; hint: ')
  return (
    <>
      {warnings
        .filter((w) => w.level === 'warning')
        .map((w, i) => (
          <p class="about warning" key={i}>
            <b>Warning:</b> <Prose text={line(w)} />
          </p>
        ))}
      {warnings
        .filter((w) => w.level === 'note')
        .map((w, i) => (
          <p class="about" key={i}>
            <Prose text={line(w)} />
          </p>
        ))}
    </>
  )
}

// ResultWarnings shows the warnings that affect the results. It belongs directly above a ranking.
export function ResultWarnings({ warnings }: { warnings: Warning[] }) {
  const shown = warnings.filter((w) => w.level === 'results')
  if (shown.length === 0) return null
  return (
    <section class="result-warnings" aria-label="Warnings about the results">
      <h2>These results may be wrong</h2>
      {shown.map((w, i) => (
        <div key={i}>
          <p>
            <Prose text={w.message} />
          </p>
          {hints(w).map((hint) => (
            <p class="quiet" key={hint}>
              hint: <Prose text={hint} />
            </p>
          ))}
        </div>
      ))}
    </section>
  )
}
