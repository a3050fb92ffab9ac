// When swath exits, as at the end of a run, it waits while the page loads the final state. After that, requests wait
// until the next swath process serves the same address, so that the page keeps what it shows.

let pendingRequests = 0 // requests
let nextServer: { served: Promise<void>; resolve(): void } | null = null

// isLoadingFinalState is set while the page loads the final state. No request may wait for a timer then, because a
// hidden tab's timers hardly run.
export let isLoadingFinalState = false

// isOffline reports whether swath has exited.
export const isOffline = (): boolean => nextServer !== null

// sendWhenOnline runs a request that reads, as soon as there is a server.
export async function sendWhenOnline<T>(send: () => Promise<T>): Promise<T> {
  if (nextServer) await nextServer.served
  pendingRequests++
  try {
    return await send()
  } finally {
    pendingRequests--
  }
}

// waitForRender lets components react to the latest response. A visible page needs some frames for that.
const waitForRender = (): Promise<unknown> =>
  new Promise((done) => {
    if (!document.hidden) return void setTimeout(done, 100)
    const { port1, port2 } = new MessageChannel()
    port1.onmessage = done
    port2.postMessage(null)
  })

// reloadFinalStateAndWait calls reload, and waits for all requests that follow from it.
export async function reloadFinalStateAndWait(reload: () => void): Promise<void> {
  isLoadingFinalState = true
  dispatchEvent(new Event('hurry'))
  reload()
  for (let quiet = 0; quiet < 2; quiet = pendingRequests ? 0 : quiet + 1) await waitForRender()
  isLoadingFinalState = false
}

export function setOffline(offline: boolean): void {
  if (offline === isOffline()) return
  nextServer?.resolve()
  let resolve = () => {}
  nextServer = offline
    ? {
        served: new Promise((served) => {
          resolve = served
        }),
        resolve: () => resolve(),
      }
    : null
}
