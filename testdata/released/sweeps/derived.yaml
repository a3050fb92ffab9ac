# The objective is a derived metric, so the home has only the curves of its inputs. Neither input alone makes trial 1 the best.
name: derived
method: grid
metric: {name: loss, goal: minimize}
metrics:
  - {name: loss, expr: mistakes + cost}
parameters:
  x: {values: [1, 2, 4]}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    echo "step=1 mistakes=$((8 / x)) cost=$x"
    echo "step=2 mistakes=$((4 / x)) cost=$x"
  - sh
  - ${args_no_hyphens}
