// On an address that other machines can reach, the dashboard requires authentication. A browser logs in with a token.

import { useEffect, useState } from 'preact/hooks'
import { getJsonWhenOnline, isAdmin, postAndDispatchChanged } from './api'
import { Page, ErrorMessage } from './components'

// consumeLoginTokenInUrl logs in with the token in the address, unless this browser already has the rights of an admin.
// It removes the token from the address, so that nobody shares it by accident.
export async function consumeLoginTokenInUrl(): Promise<void> {
  const key = /^#key=(.+)$/.exec(location.hash)?.[1]
  if (!key) return
  history.replaceState(null, '', location.pathname + location.search)
  const known = await getJsonWhenOnline('/api/alive').then(isAdmin, () => false)
  // If the browser is not authenticated either, the page asks for a token.
  if (!known) await login(key).catch(() => undefined)
}

const login = (key: string): Promise<unknown> => postAndDispatchChanged('/api/login', { key })

export function LoginPage() {
  const [key, setKey] = useState('')
  const [error, setError] = useState('')
  useEffect(() => {
    // an address that differs only in its key does not load the page again
    const reload = () => location.reload()
    addEventListener('hashchange', reload)
    return () => removeEventListener('hashchange', reload)
  }, [])
  const submit = (e: Event) => {
    e.preventDefault()
    login(
      key
        .trim()
        .replace(/^.*#key=/, '')
        .replace(/^.*\//, ''),
    ).then(
      () => location.reload(),
      (e: Error) => setError(e.message),
    )
  }
  return (
    <Page breadcrumbs={[]} allSweeps={[]}>
      <form class="login" onSubmit={submit}>
        <h1>Log in</h1>
        <p>
          This dashboard requires authentication. Open the whole address that <code>swath ui</code> prints, including
          the key at its end. On a shared server, ask for a token from <code>swath token create --role viewer</code>.
        </p>
        <label>
          <span>Token</span>
          <input
            type="password"
            autocomplete="off"
            required
            value={key}
            onInput={(e) => setKey(e.currentTarget.value)}
          />
        </label>
        {error && <ErrorMessage error={error} />}
        <button class="main">Log in</button>
      </form>
    </Page>
  )
}
