# After half of the time limit, trial 1 is stopped behind trial 0, which is still running, and then fails. Trial 1 is not ranked, although
# trial 2 ends with a worse loss.
name: behind
method: grid
time_limit: 40s
metric: {name: loss, goal: minimize}
early_terminate: {type: median, min_iter: 2, min_trials: 1}
parameters:
  x: {values: [1, 5, 9]}
command:
  - sh
  - -c
  - |
    trap 'touch "$HOME/stopped"; exit 143' TERM
    step=1
    until [ -e "$HOME/stopped" ]; do
      echo "step=$step loss=0.$x"
      step=$((step + 1))
      sleep 1
    done
    if [ "$x" = 1 ]; then exit 64; fi
    echo "step=$step loss=0.$x"
