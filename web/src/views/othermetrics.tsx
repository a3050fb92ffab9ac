// The winner's other metrics, such as its test accuracy, at the step that the objective selected.

import { useState } from 'preact/hooks'
import { type OtherMetric } from '../api/results'
import { isMeasured } from '../api/trials'

export const initialOtherMetrics = 4

export function OtherMetrics({ others }: { others: OtherMetric[] }) {
  const list = others.filter(isMeasured).sort((a, b) => Number(a.constant ?? false) - Number(b.constant ?? false))
  const [all, setAll] = useState(false)
  if (list.length === 0) return null
  return (
    <div class="others">
      <table>
        <caption>Other metrics</caption>
        <tbody>
          {(all ? list : list.slice(0, initialOtherMetrics)).map((m) => (
            <tr key={m.metric}>
              <th scope="row">{m.label}</th>
              <td>
                {m.text}
                {m.constant && <span class="quiet"> in all trials</span>}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {list.length > initialOtherMetrics && (
        <button class="quiet" onClick={() => setAll(!all)}>
          {all ? 'show fewer' : `show all ${list.length}`}
        </button>
      )}
    </div>
  )
}
