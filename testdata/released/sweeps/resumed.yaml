# Both trials fail after step 2. Trial 0 resumes from its checkpoint, and trial 1 ignores it, which causes a warning.
name: resumed
method: grid
metric: {name: loss, goal: minimize}
parameters:
  loads: {values: [1, 0]}
retries: 1
checkpoints: {keep_last: 1}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    cd "$SWATH_CHECKPOINT_DIR"
    step=0
    if [ "$loads" = 1 ] && [ -e state ]; then step=$(cat state); fi
    echo "began after step $step"
    while [ "$step" -lt 4 ]; do
      step=$((step + 1))
      echo "step=$step loss=0.$((9 - step - loads))"
      if [ "$SWATH_ATTEMPT$step" = 12 ]; then
        echo "$step" > state
        echo '{"checkpoint": "state", "step": 2}' >> "$SWATH_REPORT"
        exit 3
      fi
    done
  - sh
  - ${args_no_hyphens}
