// Requests to the coordinator's HTTP API, which coordinator/web serves. Responses are JSON, or columns of numbers.

import { isOffline, sendWhenOnline } from './offline'
import { withUrlPrefix } from './urlprefix'

// RefusedError is the error of a request that the server refused, with the server's reason.
export class RefusedError extends Error {
  readonly status: number
  constructor(reason: string, status: number) {
    super(reason)
    this.status = status
  }
}

// Role is what the user of this page may do. The server enforces it. The page only hides actions that the server would
// refuse.
export type Role = 'viewer' | 'researcher' | 'admin' | 'owner'

export let role: Role = 'owner'
export const userMaySubmit = (): boolean => role !== 'viewer'
export const isAdmin = (): boolean => role === 'admin' || role === 'owner'
export const userMayChangeSweepOf = (owner: string | undefined): boolean =>
  isAdmin() || (role === 'researcher' && owner === currentUser)

export let currentUser = '' // who uses this page; empty if the coordinator has no authentication

// hasBrowserLogin says whether the user is known by a cookie. The page can neither end nor replace a login by an account
// or a certificate, such as that of `swath ui`.
export let hasBrowserLogin = false

// hasLostCommandLogin says that the coordinator no longer accepts the login of the `swath ui` that serves this page.
export let hasLostCommandLogin = false

// otherOwnerNotice names the owner of another user's sweep, before the user changes it.
export const otherOwnerNotice = (owner?: string): string =>
  owner && currentUser && owner !== currentUser ? `This sweep belongs to ${owner}. ` : ''

async function fetchAndTrackLogin(path: string, init?: RequestInit): Promise<Response> {
  let r: Response
  try {
    r = await fetch(withUrlPrefix(path), init)
  } catch {
    throw new Error(
      isOffline() ? 'swath has exited. To make changes, run “swath ui”.' : 'The coordinator is not responding.',
    )
  }
  role = (r.headers.get('Swath-Role') as Role | null) ?? role
  currentUser = decodeURIComponent(r.headers.get('Swath-Person') ?? '') || currentUser
  const isStranger = r.status === 401 && !(path === '/api/login' && init?.method === 'POST')
  if (isStranger || r.headers.has('Swath-Role')) hasBrowserLogin = r.headers.get('Swath-Login') === 'browser'
  if (isStranger) hasLostCommandLogin = r.headers.get('Swath-Login') === 'command'
  if (!r.ok) {
    const text = await r.text()
    let reason = text
    try {
      reason = (JSON.parse(text) as { error: string }).error
    } catch {
      // not JSON: the text itself is the reason
    }
    if (isStranger) dispatchEvent(new CustomEvent('stranger', { detail: reason }))
    throw new RefusedError(reason || r.statusText, r.status)
  }
  return r
}

export const getJsonWhenOnline = <T>(path: string): Promise<T> =>
  sendWhenOnline(async () => (await (await fetchAndTrackLogin(path)).json()) as T)

// withRetries is for results that the page does not request again, such as those of a finished sweep.
export async function withRetries<T>(request: () => Promise<T>, retries = 5): Promise<T> {
  try {
    return await request()
  } catch (e) {
    if (e instanceof RefusedError || retries === 0) throw e
    await new Promise((resolve) => setTimeout(resolve, 3000))
    return withRetries(request, retries - 1)
  }
}

export const getJsonWithRetries = <T>(path: string): Promise<T> => withRetries(() => getJsonWhenOnline<T>(path))

export interface ServerStatus {
  running: boolean
  version: string
  editable?: boolean
  revision?: string
}

// fetchServerStatus asks who serves the dashboard now. Unlike getJsonWhenOnline, it does not wait for a server.
export const fetchServerStatus = async (signal: AbortSignal): Promise<ServerStatus> =>
  (await (await fetchAndTrackLogin('/api/alive', { signal })).json()) as ServerStatus

// Pages of other sites cannot send this: see rejectCrossSiteWrites in server.go.
const jsonHeaders = { 'Content-Type': 'application/json' }

// postAndDispatchChanged dispatches `changed`, on which a page without a coordinator loads its data again.
export async function postAndDispatchChanged<T>(path: string, body?: unknown): Promise<T> {
  const init: RequestInit = { method: 'POST', headers: jsonHeaders }
  if (body !== undefined) init.body = JSON.stringify(body)
  const result = (await (await fetchAndTrackLogin(path, init)).json()) as T
  dispatchEvent(new Event('changed'))
  return result
}

export async function sendDelete(path: string): Promise<void> {
  await fetchAndTrackLogin(path, { method: 'DELETE', headers: jsonHeaders })
}

const largeResponseBytes = 10_000_000 // bytes; the progress of larger responses is reported

// readBody reads a response. While it reads a large response, it calls onProgress with the fraction that has arrived,
// from 0 to 1.
async function readBody(response: Response, onProgress?: (fraction: number) => void): Promise<ArrayBuffer> {
  const size = Number(response.headers.get('Content-Length'))
  if (!onProgress || !response.body || size < largeResponseBytes) return response.arrayBuffer()
  const all = new Uint8Array(size)
  const reader = response.body.getReader()
  for (let at = 0; ;) {
    const { done, value } = await reader.read()
    if (done) return all.buffer
    all.set(value, at)
    at += value.length
    onProgress(at / size)
  }
}

// getBinaryColumnsWhenOnline requests a response that consists of a JSON header and columns of numbers.
export async function getBinaryColumnsWhenOnline<T>(
  path: string,
  onProgress?: (fraction: number) => void,
): Promise<{ header: T; data: Float64Array }> {
  const buffer = await sendWhenOnline(async () => readBody(await fetchAndTrackLogin(path), onProgress))
  const length = new DataView(buffer).getUint32(0, true)
  const header = JSON.parse(new TextDecoder().decode(new Uint8Array(buffer, 4, length))) as T
  return { header, data: new Float64Array(buffer, 4 + length) }
}
