# home.sh discards trial 0, which has the best loss.
name: discarded
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2, 3]}
command: [sh, -c, 'echo "loss=0.$1"', sh, "${x}"]
