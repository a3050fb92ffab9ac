# After two trials, the others fail with a network error while home.sh keeps the file "fault", so it waits after ten of them. Up to a32d2f38,
# it then paused. Later releases try the last trials too, so it ends.
name: outage
method: grid
max_concurrent_trials: 1
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14]}
command:
  - sh
  - -c
  - |
    if [ "$1" -gt 2 ] && [ -e "$HOME/fault" ]; then echo "ConnectionError: Connection refused" >&2; exit 1; fi
    echo "loss=$1"
  - sh
  - ${x}
