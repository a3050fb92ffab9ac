import { type ComponentChildren } from 'preact'
import { isOffline } from './ending'
import { rooted } from './root'
import { go } from './view'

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
      href={rooted(to)}
      {...rest}
      onClick={(e) => {
        if (e.metaKey || e.ctrlKey || e.shiftKey || e.button !== 0) return
        e.preventDefault()
        if (isOffline())
          document.querySelector<HTMLElement>('.banner')?.focus() // the other page would be empty, and this one lost
        else go(to)
      }}
    >
      {children}
    </a>
  )
}
