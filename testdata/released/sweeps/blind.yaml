# home.sh runs this file with the metric's name mistyped, so the search pauses after three trials.
name: blind
method: bayes
run_cap: 12
metric: {name: loss, goal: minimize}
parameters:
  x: {min: 0.1, max: 0.9}
command: [echo, "loss=${x}"]
