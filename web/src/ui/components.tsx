// Components that several pages share.

import { type ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import { type ModelChange, type SweepModel } from '../trials/model'

// useRerenderOnChange renders a component again after changes of a model. It lets the drawings go first, because the
// user looks at them.
export function useRerenderOnChange(model: SweepModel, changes: ModelChange[]): void {
  const [, rerender] = useState(0)
  useLayoutEffect(() => {
    // a later subscription would miss a change that a parent makes while it mounts
    let frame = 0
    let timer = 0
    const unsubscribe = model.subscribe((change) => {
      if (frame || !changes.includes(change)) return
      frame = requestAnimationFrame(() => {
        timer = window.setTimeout(() => {
          frame = 0
          rerender((n) => n + 1)
        })
      })
    })
    return () => {
      unsubscribe()
      cancelAnimationFrame(frame)
      clearTimeout(timer)
    }
  }, [model])
}

// useRerenderOnTheme renders a component again when the colors change. Figures do this themselves.
export function useRerenderOnTheme(): void {
  const [, rerender] = useState(0)
  useEffect(() => {
    const onThemeChange = () => rerender((n) => n + 1)
    addEventListener('theme', onThemeChange)
    return () => removeEventListener('theme', onThemeChange)
  }, [])
}

// NameValueList is a list of names with their values. Unless untruncated is set, long values are shortened first, then
// names. Short values are never shortened.
export function NameValueList({
  list,
  untruncated,
}: {
  list: [name: string, value: string, suffix?: ComponentChildren][]
  untruncated?: boolean
}) {
  const long = untruncated && list.some(([name, text]) => name.length + text.length > 30)
  return (
    <dl class={long ? 'values full' : 'values'}>
      {list.map(([name, text, more]) => (
        <div key={name}>
          <dt title={name}>{name}</dt>
          <dd title={text} class={text.length > 12 ? 'long' : ''}>
            {text}
            {more}
          </dd>
        </div>
      ))}
    </dl>
  )
}

// useRerenderOnInterval renders a component again every second, so that its times are up to date.
export function useRerenderOnInterval(milliseconds = 1000): void {
  const [, tick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => document.hidden || tick((n) => n + 1), milliseconds)
    return () => clearInterval(timer)
  }, [milliseconds])
}

export const ErrorMessage = ({ error }: { error: string }) => (
  <p class="error" role="alert">
    {error}
  </p>
)

// TrialStateBadge shows the state of a trial. stoppedAtStep is the last step of a trial that was stopped early.
export const TrialStateBadge = ({ state, stoppedAtStep }: { state: string; stoppedAtStep?: number | undefined }) => (
  <span class={`state ${stoppedAtStep === undefined ? state : 'stopped'}`}>
    {stoppedAtStep === undefined ? state : `stopped at ${stoppedAtStep}`}
  </span>
)
