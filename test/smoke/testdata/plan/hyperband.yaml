method: hyperband
metric: {name: loss}
command: [train]
budget: epochs
parameters:
  epochs: {min: 1, max: 9}
  lr: {min: 0.0, max: 1.0}
