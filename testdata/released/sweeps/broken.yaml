# Its trials fail while home.sh keeps the file "fault", so it pauses after the first ten.
name: broken
method: grid
max_concurrent_trials: 1
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]}
command:
  - sh
  - -c
  - |
    if [ -e "$HOME/fault" ]; then echo "ImportError: no module named model" >&2; exit 1; fi
    echo "loss=$1"
  - sh
  - ${x}
