# Trial 1 begins with the best loss, and is then pruned. In a define-by-run sweep, such a trial is not ranked.
name: pruned
method: grid
define_by_run: true
max_concurrent_trials: 1
metric: {name: loss, goal: minimize}
early_terminate: {type: threshold, value: 0.8}
parameters:
  x: {values: [0, 1]}
command:
  - sh
  - -c
  - |
    if [ "$1" = 0 ]; then losses="0.5 0.4 0.3 0.2"; else losses="0.1 0.9"; fi
    step=0
    for loss in $losses; do
      step=$((step + 1))
      echo "step=$step loss=$loss"
    done
    if [ "$1" = 1 ]; then sleep 30; fi # until the pruner stops it
  - sh
  - ${x}
