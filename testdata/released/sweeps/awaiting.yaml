# home.sh detaches from this search while the file "hold" delays its first trial, so nobody chooses the objective.
name: awaiting
method: bayes
run_cap: 12
metric:
parameters:
  x: {min: 0.1, max: 0.9}
command:
  - sh
  - -c
  - |
    while [ -e "$HOME/hold" ]; do sleep 0.1; done
    echo "loss=$1 val_loss=$1"
  - sh
  - ${x}
