# Runs with --shared-checkpoints, so the home has only references. Trial 0 finishes with a model, and trial 1 waits at its checkpoint.
name: shared
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2]}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    cd "$SWATH_CHECKPOINT_DIR"
    if [ -e state ]; then
      echo "loaded the $(cat state)"
    else
      echo "step=1 loss=0.9"
      echo "model of x $x" > state
      echo '{"checkpoint": "state", "step": 1}' >> "$SWATH_REPORT"
      while [ "$x" = 2 ]; do sleep 0.1; done
    fi
    echo "step=2 loss=0.$x"
  - sh
  - ${args_no_hyphens}
