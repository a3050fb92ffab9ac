# The script saves when it is stopped, and does not name the checkpoint. Nothing proves that checkpoint complete, so it is
# tentative, which needs a trial record of version 8.
name: tentative
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1]}
command:
  - sh
  - -c
  - |
    cd "$SWATH_CHECKPOINT_DIR"
    if [ -e state ]; then
      echo "began after step $(cat state)"
      echo "step=2 loss=0.$x"
      exit
    fi
    trap 'echo 1 > state; exit 143' TERM
    echo "step=1 loss=0.9"
    while :; do sleep 0.1; done
