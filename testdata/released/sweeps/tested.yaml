# Prints a validation curve, and then a final value and a test score of the same name. Trial 0 has the best curve, and trial 1 the best of
# the other two.
name: tested
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2]}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    echo "epoch=1 loss=0.9$x"
    echo "epoch=2 loss=0.6$x"
    echo "epoch=3 loss=0.5$x"
    echo "epoch=3 loss=0.$((4 / x))5"
    echo "Evaluating on the test set"
    echo "epoch=3 loss=0.$((4 / x))"
  - sh
  - ${args_no_hyphens}
