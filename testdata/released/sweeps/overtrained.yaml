# Trial 1 crashes in its second epoch, loads its weights, and trains the full length again. Its repeat does the same, so it is not ranked,
# although its loss of 50 is the best.
name: overtrained
method: grid
max_concurrent_trials: 1
metric: {name: loss, goal: minimize}
retries: 1
retry_delay: 1ms
parameters:
  weights: {value: "${resume}"}
  x: {values: [95, 100]}
command:
  - sh
  - -c
  - |
    loss=$x
    if [ -n "$weights" ]; then loss=$(cat "$weights"); fi
    for epoch in 1 2 3; do
      loss=$((loss - 10))
      echo "$loss" > "$SWATH_CHECKPOINT_DIR/last.keras"
      echo "{\"step\": $epoch, \"loss\": $loss, \"checkpoint\": \"last.keras\"}" >> "$SWATH_REPORT"
      case $x-$epoch-$SWATH_ATTEMPT in 100-2-[13]) exit 1 ;; esac
    done
