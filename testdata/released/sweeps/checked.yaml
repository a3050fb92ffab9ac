# home.sh checks the winner with more seeds. The first seed flatters the winner, so the gain shows whether only the added seeds count.
name: checked
method: grid
metric: {name: loss, goal: minimize}
baseline: {x: 8}
parameters:
  x: {values: [3, 5]}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    if [ "$x${SWATH_SEED:-0}" = 30 ]; then echo loss=0.1; else echo "loss=0.$x$((x * ${SWATH_SEED:-0} % 7))"; fi
  - sh
  - ${args_no_hyphens}
