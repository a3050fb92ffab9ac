// Hooks that load a response of the HTTP API for a component.

import { useEffect, useState } from 'preact/hooks'
import { RefusedError, getJsonWithRetries } from './requests'
import { useThrottledRequest } from './throttle'

interface LoadedResponse<T, Key> {
  path: string
  reloadKey: Key
  value: T | undefined // missing if the request was refused
}

// useResponse loads a path, and again when reloadKey changes. It returns the latest response, which may be that for an
// earlier path or key. An empty path loads nothing. With minPause, it gives way to a busy coordinator.
export function useResponse<T, Key = unknown>(
  path: string,
  reloadKey: Key,
  minPause = 0,
): LoadedResponse<T, Key> | undefined {
  const [loaded, setLoaded] = useState<LoadedResponse<T, Key>>()
  const load = async (isObsolete: () => boolean) => {
    if (!path) return
    // After other errors the previous response stays, and the page reports the lost connection.
    const value = await getJsonWithRetries<T>(path).catch((e: Error) => {
      if (e instanceof RefusedError) return undefined
      throw e
    })
    if (!isObsolete()) setLoaded({ path, reloadKey, value })
  }
  useThrottledRequest(load, [reloadKey], minPause, minPause ? 'all' : 'user', path)
  return path ? loaded : undefined
}

export function useFetchedJson<T>(path: string, reloadKey: unknown): T | undefined {
  const response = useResponse<T>(path, reloadKey)
  return response?.path === path ? response.value : undefined
}

// useSettledText follows a text once it has stopped changing, so that typing sends few requests.
export function useSettledText(text: string, delay = 200): string {
  const [settled, setSettled] = useState(text)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), delay)
    return () => clearTimeout(timer)
  }, [text, delay])
  return settled
}
