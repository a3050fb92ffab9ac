# The coordinator stores this command as a list.
name: oneline
command: SCALE=3 sh oneline.sh --x 9 --epochs 2
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [2, 1]}
