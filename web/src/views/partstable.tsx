// The summary of a sweep with separate or compared parameters: the best configuration for each of their values.

import { type ComponentChildren } from 'preact'
import { trialPagePath } from '../api/paths'
import { type PartRow, type PartsTable } from '../api/results'
import { isMeasured } from '../api/trials'
import { labelOf } from '../trials/labels'
import { distinguishingFormatter, formatMeanWithMargin } from '../ui/format'
import { Link } from '../ui/link'
import { TextWithCode } from '../ui/textwithcode'
import { initialOtherMetrics } from './othermetrics'

interface PartWinnersProps {
  sweep: string
  title: string
  table: PartsTable
  metric: string
  notes: string[] | undefined
  children: ComponentChildren
}

export function PartWinnersTable({ sweep, title, table, metric, notes = [], children }: PartWinnersProps) {
  const [compared, separate] = [table.compared.length > 0, table.separate.length > 0]
  const formatMean = distinguishingFormatter(table.rows.map((r) => r.mean ?? NaN))
  const formatEstimate = (value: number | null, ci: number | null) =>
    value === null ? '–' : ci === null ? formatMean(value) : formatMeanWithMargin(value, ci)
  const heading = (names: string[]) => names.map((n) => labelOf(n)).join(', ')
  const remarks = (r: PartRow) => [...(r.caveats ?? []).map((c) => c.text), ...(r.notes ?? [])]
  const others = [
    ...new Map(table.rows.flatMap((r) => (r.others ?? []).filter(isMeasured).map((m) => [m.metric, m.label] as const))),
  ].slice(0, initialOtherMetrics)
  return (
    <section class="parts">
      <h2>{title}</h2>
      <div class="scroll front" role="region" aria-label={title} tabIndex={0}>
        <table class="intervals">
          <thead>
            <tr>
              {separate && <th>{heading(table.separate)}</th>}
              {compared && <th>{heading(table.compared)}</th>}
              <th>{labelOf(metric)}</th>
              {compared && (
                <>
                  <th>difference</th>
                  <th>verdict</th>
                </>
              )}
              {others.map(([name, label]) => (
                <th key={name}>{label}</th>
              ))}
              <th>trial</th>
              <th>best configuration</th>
            </tr>
          </thead>
          <tbody>
            {table.rows.map((r) => (
              <tr key={r.for} title={r.label} class={r.verdict === 'best' ? 'best' : ''}>
                {separate && <td>{r.problem}</td>}
                {compared && <td>{r.method}</td>}
                <td class="number">{formatEstimate(r.mean, r.ci)}</td>
                {compared && (
                  <>
                    <td class="number">{r.verdict !== 'best' && formatEstimate(r.difference, r.difference_ci)}</td>
                    <td>{r.verdict}</td>
                  </>
                )}
                {others.map(([name]) => (
                  <td key={name} class="number">
                    {r.others?.find((m) => m.metric === name)?.text ?? '–'}
                  </td>
                ))}
                <td>
                  {r.best_trial !== undefined && (
                    <Link to={trialPagePath(sweep, r.best_trial)}>trial {r.best_trial}</Link>
                  )}
                </td>
                <td class="configuration">
                  {r.configuration}
                  {remarks(r).map((text) => (
                    <small key={text}>{text}</small>
                  ))}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {[table.caption, ...notes].map((note) => (
        <p key={note} class="quiet">
          <TextWithCode text={note} />
        </p>
      ))}
      <p class="buttons">{children}</p>
    </section>
  )
}
