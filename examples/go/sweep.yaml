# First build the program in this directory: go build -o train .
name: lines
command: [./train]
method: grid
metric: {name: val_acc, goal: maximize, last: 1}   # rank by the last epoch, whose model is kept
parameters:
  lr: {values: [1, 0.3, 0.01]}
  hidden: {values: [64, 8]}
  epochs: {value: 12}
  seed: {value: 0}   # lets `swath extend --seeds` add others; remove it to use `repeat`
early_terminate: {type: asha, min_iter: 3}
