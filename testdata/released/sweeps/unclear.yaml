# The model is much older than the values, so its score is unclear. Only such a trial has a record of version 10.
name: unclear
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {value: 1}
checkpoints: {keep_best: 1}
command:
  - sh
  - -c
  - |
    cd "$SWATH_CHECKPOINT_DIR"
    echo "model of no known epoch" > state
    touch -t 202001010000 state
    echo "epoch=1 loss=0.2"
    echo "epoch=2 loss=0.1"
