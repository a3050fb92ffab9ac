// The controls above a figure.

import { labelOf, stepName } from '../trials/labels'
import { formatDuration, formatNumber, formatWithCommas } from './format'

// Select is a drop-down list with a label.
export function Select(p: {
  label: string
  value: string
  options: (string | [value: string, text: string])[]
  onChange(v: string): void
}) {
  return (
    <label class="select">
      <span>{p.label}</span>
      <select value={p.value} onChange={(e) => p.onChange(e.currentTarget.value)}>
        {p.options.map((o) => {
          const [value, text] = typeof o === 'string' ? [o, o] : o
          return (
            <option value={value} key={value} selected={value === p.value}>
              {text}
            </option>
          )
        })}
      </select>
    </label>
  )
}

// XAxisSelect chooses what a curve is drawn over: the steps, the time, or any other metric, such as the number of
// tokens.
export function XAxisSelect(p: { axis: string; metrics: string[]; steps?: string; onChange(v: string): void }) {
  const steps = p.steps ?? stepName()
  const others = p.metrics.filter((m) => !['step', 'time', 'epoch'].includes(m))
  return (
    <Select
      label="over"
      value={p.axis}
      options={[
        ['step', steps],
        ...(p.metrics.includes('epoch') && (steps !== 'epoch' || p.axis === 'epoch') ? ['epoch'] : []),
        'time',
        ...others.map((m): [string, string] => [m, labelOf(m)]),
      ]}
      onChange={p.onChange}
    />
  )
}

// formatXValue formats a value on the axis that XAxisSelect chose.
export const formatXValue = (axis: string, x: number, stepName: string): string =>
  axis === 'time'
    ? formatDuration(x)
    : axis === 'step'
      ? `${stepName} ${formatWithCommas(Math.round(x))}`
      : `${labelOf(axis)} ${formatNumber(x)}`

export function SmoothingSlider(p: { weight: string; onChange(v: string): void }) {
  return (
    <label class="select">
      <span>smooth</span>
      <input
        type="range"
        min="0"
        max="0.98"
        step="0.02"
        value={p.weight}
        aria-label="smoothing"
        onInput={(e) => p.onChange(e.currentTarget.value)}
      />
    </label>
  )
}

export function Checkbox(p: { label: string; value: boolean; onChange(v: boolean): void }) {
  return (
    <label class="check">
      <input type="checkbox" checked={p.value} onChange={(e) => p.onChange(e.currentTarget.checked)} />
      {p.label}
    </label>
  )
}
