# Compares two methods after tuning each. Method b has the best configuration, although it is worse on average.
name: compared
method: grid
metric: {name: loss, goal: minimize}
parameters:
  method: {values: [a, b], role: compare}
  x: {values: [1, 2]}
repeat: 2
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    case $method$x in a1) loss=3 ;; a2) loss=4 ;; b1) loss=9 ;; b2) loss=1 ;; esac
    echo "loss=0.${loss}0$((SWATH_SEED % 7))"
  - sh
  - ${args_no_hyphens}
