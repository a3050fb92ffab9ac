// Components that several pages share.

import { type ComponentChildren, Component } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { TextWithCode } from './textwithcode'

// memo renders a component again only if one of its props has changed. So a figure is drawn only for a new model.
export const memo = <P extends object>(Inner: (props: P) => ComponentChildren) =>
  class extends Component<P> {
    override shouldComponentUpdate(next: P): boolean {
      return Object.entries(next).some(([name, value]) => value !== this.props[name as keyof P])
    }
    render = () => <Inner {...this.props} />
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
    <TextWithCode text={error} />
  </p>
)

// TrialStateBadge shows the state of a trial. stoppedAtStep is the last step of a trial that was stopped early.
export const TrialStateBadge = ({ state, stoppedAtStep }: { state: string; stoppedAtStep?: number | undefined }) => (
  <span class={`state ${stoppedAtStep === undefined ? state : 'stopped'}`}>
    {stoppedAtStep === undefined ? state : `stopped at ${stoppedAtStep}`}
  </span>
)
