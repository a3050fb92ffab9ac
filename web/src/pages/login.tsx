// On an address that other machines can reach, the dashboard requires authentication. A browser logs in with a token.

import { useState } from 'preact/hooks'
import {
  type RefusedError,
  currentUser,
  getJsonWhenOnline,
  hasBrowserLogin,
  hasLostCommandLogin,
  postAndDispatchChanged,
  role,
} from '../api/requests'
import { ErrorMessage } from '../ui/components'
import { Page } from '../ui/page'
import { OwnershipNotice } from '../ui/users'

interface LoginRequest {
  key: string
  replace?: true // the user agreed to give up the current login
}

// Refusal says why the browser is not logged in, or not with the token that it sent.
interface Refusal {
  reason: string
  key?: string // the token, if it is valid and the user may choose it over the current login
}

// logIn returns null if the browser is logged in and there is nothing to ask.
async function logIn(request: LoginRequest): Promise<Refusal | null> {
  const isKnown = await getJsonWhenOnline('/api/alive').then(
    () => true,
    () => false,
  )
  if (isKnown && !hasBrowserLogin) return null // a cookie would have no effect, so the token is not used up
  try {
    await postAndDispatchChanged('/api/login', request)
    return null
  } catch (e) {
    const { message, status } = e as RefusedError
    return status === 409 ? { reason: message, key: request.key } : { reason: message }
  }
}

const keyInUrl = (): string | undefined => /^#key=(.+)$/.exec(location.hash)?.[1]

// An address that differs only in its key does not load the page again.
addEventListener('hashchange', () => {
  if (keyInUrl()) location.reload()
})

// consumeLoginTokenInUrl logs in with the token in the address. It removes the token from the address, so that nobody
// shares it by accident.
export async function consumeLoginTokenInUrl(): Promise<Refusal | null> {
  const key = keyInUrl()
  if (!key) return null
  history.replaceState(null, '', location.pathname + location.search)
  return logIn({ key })
}

export function LoginPage({ refusal, setRefusal }: { refusal: Refusal; setRefusal(refusal: Refusal | null): void }) {
  const reason = refusal.reason.replace(/\.?(\nhint: .*)?$/s, '') // the hints are for the command line
  const { key } = refusal
  const send = (request: LoginRequest) =>
    void logIn(request).then((next) => (next ? setRefusal(next) : location.reload()))
  return (
    <Page breadcrumbs={[]} allSweeps={[]}>
      {hasLostCommandLogin ? (
        <div class="login">
          <h1>Log in again</h1>
          {reason && <ErrorMessage error={`The login failed: ${reason}.`} />}
          <p>
            This page uses the login of <code>swath ui</code>. Stop that command, log in with <code>swath login</code>,
            and start it again. You may need a new token from an admin.
          </p>
        </div>
      ) : hasBrowserLogin ? (
        <div class="login">
          <h1>
            You are logged in as {currentUser} ({role})
          </h1>
          {key ? (
            <p>
              The link is valid, but {reason}. <OwnershipNotice />
            </p>
          ) : (
            <ErrorMessage error={`The link does not work: ${reason}.`} />
          )}
          <div class="buttons">
            <button class="main" onClick={() => setRefusal(null)}>
              Keep my login
            </button>
            {key && <button onClick={() => send({ key, replace: true })}>Replace my login</button>}
          </div>
        </div>
      ) : (
        <TokenForm reason={reason} onToken={(key) => send({ key })} />
      )}
    </Page>
  )
}

function TokenForm({ reason, onToken }: { reason: string; onToken(key: string): void }) {
  const [key, setKey] = useState('')
  const submit = (e: Event) => {
    e.preventDefault()
    onToken(
      key
        .trim()
        .replace(/^.*#key=/, '')
        .replace(/^.*\//, ''),
    )
  }
  return (
    <form class="login" onSubmit={submit}>
      <h1>Log in</h1>
      {reason && <ErrorMessage error={`The login failed: ${reason}.`} />}
      <p>
        This dashboard requires authentication. Open the whole address that <code>swath ui</code> prints, including the
        key at its end. On a shared server, ask for a token from <code>swath token create --role viewer</code>.
      </p>
      <label>
        <span>Token</span>
        <input type="password" autocomplete="off" required value={key} onInput={(e) => setKey(e.currentTarget.value)} />
      </label>
      <button class="main">Log in</button>
    </form>
  )
}
