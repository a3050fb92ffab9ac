# Has a baseline outside the grid, and adds seeds until the best configuration is settled.
name: settled
method: grid
metric: {name: loss, goal: minimize}
baseline: {x: 8}
parameters:
  x: {values: [1, 5]}
repeat: 2
settle: {within: 0.05, max_seeds: 6}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    echo "loss=0.$x$((SWATH_SEED % 7))"
  - sh
  - ${args_no_hyphens}
