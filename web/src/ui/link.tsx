import { type ComponentChildren } from 'preact'
import { isOffline } from '../api/offline'
import { withUrlPrefix } from '../api/urlprefix'
import { navigate } from './url'

// Link is a link inside the dashboard: it changes the page without loading it again.
export function Link({
  to,
  children,
  ...rest
}: {
  to: string
  class?: string
  title?: string
  children: ComponentChildren
}) {
  return (
    <a
      href={withUrlPrefix(to)}
      {...rest}
      onClick={(e) => {
        if (e.metaKey || e.ctrlKey || e.shiftKey || e.button !== 0) return
        e.preventDefault()
        if (isOffline())
          document.querySelector<HTMLElement>('.banner')?.focus() // the other page would be empty, and this one lost
        else navigate(to)
      }}
    >
      {children}
    </a>
  )
}
