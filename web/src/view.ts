// The address of a page contains its filter and settings, so that a page can be shared, and the browser's history works.

import { useEffect, useState } from 'preact/hooks'
import { currentPath, rooted } from './root'

let soon: string | null = null // the query part that the address will get next
let timer = 0

const search = () => soon ?? location.search

// write changes the address. This takes a browser a few milliseconds, so the drawings go first.
function write(): void {
  clearTimeout(timer)
  if (soon !== null) history.replaceState(null, '', location.pathname + soon)
  soon = null
}
addEventListener('popstate', () => {
  soon = null
}) // it belonged to the previous page

export const view = {
  get(key: string): string | null {
    return new URLSearchParams(search()).get(key)
  },
  // set changes a key in the address; an empty value removes the key.
  set(key: string, value: string): void {
    const p = new URLSearchParams(search())
    if ((p.get(key) ?? '') === value) return
    if (value === '') p.delete(key)
    else p.set(key, value)
    const s = p.toString()
    soon = s && '?' + s
    clearTimeout(timer)
    timer = window.setTimeout(write)
    dispatchEvent(new Event('view'))
  },
}

// useView is like useState for a setting that is kept in the address, unless it has its usual value.
export function useView(key: string, usual: string): [string, (v: string) => void] {
  const [value, take] = useState(view.get(key) ?? usual)
  useEffect(() => {
    const changed = () => take(view.get(key) ?? usual)
    changed()
    addEventListener('view', changed)
    addEventListener('popstate', changed)
    return () => {
      removeEventListener('view', changed)
      removeEventListener('popstate', changed)
    }
  }, [key, usual])
  return [value, (v) => view.set(key, v === usual ? '' : v)]
}

export function go(path: string): void {
  write()
  history.pushState(null, '', rooted(path))
  dispatchEvent(new Event('popstate'))
  scrollTo(0, 0)
}

// usePath returns the path of the address, and renders the component again when the path changes.
export function usePath(): string {
  const [path, set] = useState(currentPath())
  useEffect(() => {
    const moved = () => set(currentPath())
    addEventListener('popstate', moved)
    return () => removeEventListener('popstate', moved)
  }, [])
  return path
}
