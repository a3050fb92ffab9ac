method: bayes
program: a.py
run_cap: 10
metric: {name: loss, goal: minimize}
parameters:
  x: {min: 4.0, max: 8.0}
constraints: [x < 3]
