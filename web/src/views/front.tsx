// The table of a Pareto front.

import { trialPagePath } from '../api/paths'
import { type Conclusion } from '../api/results'
import { labelOf } from '../trials/labels'
import { type SweepModel } from '../trials/model'
import {
  distinguishingFormatter,
  elideCommonAffixes,
  flattenParameters,
  formatNumber,
  formatParameterValue,
  shortestUniqueNames,
} from '../ui/format'
import { Link } from '../ui/link'

type ParameterValues = Map<string, unknown> // the parameters of a configuration

const varyingParameters = (names: string[], configurations: ParameterValues[]): string[] =>
  names.filter((n) => new Set(configurations.map((k) => formatParameterValue(k.get(n)))).size > 1)
const formatParameterCells = (name: string, configurations: ParameterValues[]): string[] =>
  elideCommonAffixes(
    configurations.map((k) =>
      typeof k.get(name) === 'number' ? formatNumber(k.get(name) as number, 3) : formatParameterValue(k.get(name)),
    ),
  )

// ParetoFrontTable lists the whole Pareto front. A long table scrolls.
export function ParetoFrontTable({
  model,
  conclusion,
  title,
}: {
  model: SweepModel
  conclusion: Conclusion
  title: string
}) {
  const front = conclusion.tradeoffs!
  const frontParameters = front.map((s) => new Map(flattenParameters(s.params)))
  const goals = Object.keys(front[0]!.goals ?? {}).map((name) => ({
    name,
    text: distinguishingFormatter(front.map((s) => s.goals![name]!)),
  }))
  const names = front.length > 1 ? varyingParameters(conclusion.names, frontParameters) : conclusion.names
  const cells = names.map((n) => formatParameterCells(n, frontParameters))
  const short = shortestUniqueNames(conclusion.names)
  return (
    <div class="scroll front" role="region" aria-label={title} tabIndex={0}>
      <table class="intervals">
        <thead>
          <tr>
            <th>trial</th>
            {goals.map((g) => (
              <th key={g.name}>{model.objectives.find((c) => c.label === g.name)?.title ?? labelOf(g.name)}</th>
            ))}
            {names.map((n) => (
              <th key={n} title={n}>
                {short.get(n)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {front.map((s, i) => (
            <tr key={i} title={s.label}>
              <td>
                <Link to={trialPagePath(model.sweep, s.best_trial!)}>trial {s.best_trial}</Link>
              </td>
              {goals.map((g) => (
                <td key={g.name} class="number">
                  {g.text(s.goals![g.name]!)}
                </td>
              ))}
              {names.map((n, k) => (
                <td key={n}>{cells[k]![i]}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
