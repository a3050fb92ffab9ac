# home.sh runs this file with the metric's name mistyped, and then as it is, which keeps the trials. Trial 1 has the best loss, and trial 0 the
# best train_loss.
name: corrected
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [2, 1]}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    echo "epoch=1 train_loss=0.8$((3 - x)) loss=0.9$x"
    echo "epoch=2 train_loss=0.3$((3 - x)) loss=0.5$x"
  - sh
  - ${args_no_hyphens}
