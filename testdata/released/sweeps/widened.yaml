# home.sh runs this search with x from 50, and then as it is, which continues the sweep with three more trials.
name: widened
method: random
run_cap: 3
metric: {name: loss, goal: minimize}
parameters:
  x: {min: 10, max: 99}
command: [sh, -c, 'echo "loss=0.$1"', sh, "${x}"]
