// The address of a page contains its filter and settings, so that a page can be shared, and the browser's history
// works.

import { useEffect, useState } from 'preact/hooks'
import { currentPath, withUrlPrefix } from '../api/urlprefix'

let pendingQuery: string | null = null // the query part that the address will get next
let timer = 0

const currentQuery = (): string => pendingQuery ?? location.search

// flushQueryToUrl changes the address. This takes a browser a few milliseconds, so the drawings go first.
function flushQueryToUrl(): void {
  clearTimeout(timer)
  if (pendingQuery !== null) history.replaceState(null, '', location.pathname + pendingQuery)
  pendingQuery = null
}
// After navigation, a pending query belongs to the previous page.
addEventListener('popstate', () => {
  pendingQuery = null
})

export const urlParams = {
  get(key: string): string | null {
    return new URLSearchParams(currentQuery()).get(key)
  },
  // set changes a key in the address; an empty value removes the key.
  set(key: string, value: string): void {
    const p = new URLSearchParams(currentQuery())
    if ((p.get(key) ?? '') === value) return
    if (value === '') p.delete(key)
    else p.set(key, value)
    const s = p.toString()
    pendingQuery = s && '?' + s
    clearTimeout(timer)
    timer = window.setTimeout(flushQueryToUrl)
    dispatchEvent(new Event('view'))
  },
}

// useUrlParam is like useState for a setting that is kept in the address, unless it has its default value.
export function useUrlParam(key: string, defaultValue: string): [value: string, setValue: (value: string) => void] {
  const [value, setValue] = useState(urlParams.get(key) ?? defaultValue)
  useEffect(() => {
    const onUrlChange = () => setValue(urlParams.get(key) ?? defaultValue)
    onUrlChange()
    addEventListener('view', onUrlChange)
    addEventListener('popstate', onUrlChange)
    return () => {
      removeEventListener('view', onUrlChange)
      removeEventListener('popstate', onUrlChange)
    }
  }, [key, defaultValue])
  return [value, (v) => urlParams.set(key, v === defaultValue ? '' : v)]
}

export function navigate(path: string): void {
  flushQueryToUrl()
  history.pushState(null, '', withUrlPrefix(path))
  dispatchEvent(new Event('popstate'))
  scrollTo(0, 0)
}

// replacePath moves the page to another path, and keeps its settings. The old path leaves the browser's history.
export function replacePath(path: string): void {
  flushQueryToUrl()
  history.replaceState(null, '', withUrlPrefix(path) + location.search)
  dispatchEvent(new Event('popstate'))
}

// usePath returns the path of the address, and renders the component again when the path changes.
export function usePath(): string {
  const [path, set] = useState(currentPath())
  useEffect(() => {
    const onNavigation = () => set(currentPath())
    addEventListener('popstate', onNavigation)
    return () => removeEventListener('popstate', onNavigation)
  }, [])
  return path
}
