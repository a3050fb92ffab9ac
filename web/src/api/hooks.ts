// Hooks that load a response of the HTTP API for a component.

import { useLayoutEffect, useState } from 'preact/hooks'
import { RefusedError, getJsonWithRetries } from './requests'

type NotLoaded = undefined

// useResponse loads a path, and again when reloadKey changes. It keeps the last response for the path until the next
// one arrives; until then, it is not current.
export function useResponse<T>(path: string, reloadKey: unknown): { value: T | NotLoaded; isCurrent: boolean } {
  const [loaded, setLoaded] = useState<{ path: string; reloadKey: unknown; value: T | NotLoaded }>()
  useLayoutEffect(() => {
    let unmounted = false
    const keep = (value: T | NotLoaded) => {
      if (!unmounted) setLoaded({ path, reloadKey, value })
    }
    // Other errors are ignored, because the page reports a lost connection.
    if (path) getJsonWithRetries<T>(path).then(keep, (e) => e instanceof RefusedError && keep(undefined))
    return () => {
      unmounted = true
    }
  }, [path, reloadKey])
  if (loaded?.path !== path) return { value: undefined, isCurrent: !path }
  return { value: loaded.value, isCurrent: loaded.reloadKey === reloadKey }
}

export const useFetchedJson = <T>(path: string, reloadKey: unknown): T | NotLoaded =>
  useResponse<T>(path, reloadKey).value
