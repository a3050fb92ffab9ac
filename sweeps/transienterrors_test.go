package sweeps

import "testing"

func TestFailedTransiently(t *testing.T) {
	for message, want := range map[string]bool{
		"openai.RateLimitError: Error code: 429 - Rate limit reached for requests":                true,
		"anthropic.InternalServerError: Error code: 529 - {'type': 'error'}":                      true,
		"requests.exceptions.HTTPError: 429 Client Error: Too Many Requests for url: https://x.y": true,
		"urllib.error.HTTPError: HTTP Error 503: Backend fetch failed":                            true,
		"google.genai.errors.ClientError: 429 RESOURCE_EXHAUSTED":                                 true,
		"curl: (22) The requested URL returned error: 429":                                        true,
		"curl: (6) Could not resolve host: example.org":                                           true,
		"openai.APIConnectionError: Connection error.":                                            true,
		"ConnectionResetError: [Errno 104] Connection reset by peer":                              true,
		"httpx.ReadTimeout: timed out":                                                            true,
		"httpx.ConnectError: All connection attempts failed":                                      true,
		"socket.gaierror: [Errno -3] Temporary failure in name resolution":                        true,
		"Error: connect ECONNREFUSED 127.0.0.1:8000":                                              true,
		"urllib.error.HTTPError: HTTP Error 500: Internal Server Error":                           true,
		"openai.InternalServerError: Error code: 500":                                             true,
		"RetryError[<Future at 0x7f8c08776d90 state=finished raised InternalServerError>]":        true,
		"ClientError: An error occurred (SlowDown) when calling the GetObject operation":          true,
		"huggingface_hub.errors.LocalEntryNotFoundError: An error happened":                       true,
		"FileNotFoundError: Couldn't find 'org/data' on the Hugging Face Hub either:":             true,
		"wandb.errors.errors.CommError: Run initialization has timed out after 90.0 sec.":         true,
		"RuntimeError: No CUDA GPUs are available":                                                true,
		"RuntimeError: CUDA error: CUDA-capable device(s) is/are busy or unavailable":             true,
		"CondaHTTPError: HTTP 000 CONNECTION FAILED for url":                                      true,
		"TimeoutError":                                                                    true,
		"ValueError: 500 is not a power of two":                                           false,
		"ValueError: 429 is not divisible by the number of heads":                         false,
		"ValueError: learning rate limit exceeded":                                        false,
		"SkipConnectionError: the shapes differ":                                          false,
		"openai.BadRequestError: Error code: 400 - maximum context length is 4290 tokens": false,
		"tensorflow.ResourceExhaustedError: failed to allocate a tensor":                  false,
		"TimeoutError: the solver took too long":                                          false,
	} {
		trial := Trial{State: TrialFailed, Outcome: Outcome{Class: ClassExit, Message: "exit code 1: " + message}}
		if got := trial.FailedTransiently(); got != want {
			t.Errorf("%s: %v, want %v", message, got, want)
		}
		for _, trial.Outcome.Class = range []Class{ClassOOM, ClassTimeout, ClassDiverged} {
			if trial.FailedTransiently() {
				t.Errorf("%s is transient in class %s", message, trial.Outcome.Class)
			}
		}
	}
}
