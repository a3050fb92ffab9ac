package wandb

import (
	"encoding/json"

	"swath/sweeps"
)

// agentCommands answers W&B's agent, which a script starts with wandb.agent, and which asks every few
// seconds what to do. The agent's sweep is a single run with the trial's parameters, and the agent exits
// after the run. runs is a JSON object of the runs that the agent has. The answer is JSON, too.
func (s *Server) agentCommands(key, runs string) string {
	const exit = `[{"type": "exit"}]`
	t := s.findTrial(key)
	if t == nil {
		return exit
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	var activeRuns map[string]any
	busy := json.Unmarshal([]byte(runs), &activeRuns) == nil && len(activeRuns) > 0
	switch {
	case t.stopped:
		return exit
	case busy:
		return `[]`
	case t.paramsSent:
		return exit
	}
	t.paramsSent = true
	args := sweeps.Params{}
	for name, value := range t.params {
		args[name] = map[string]any{"value": value}
	}
	return `[{"type": "run", "run_id": "swath", "program": "", "args": ` + string(args.JSON()) + `}]`
}
