name: draws-capped
run_cap: 4
method: random
seed: 7
command: [./train, "${args}"]
parameters:
  lr: {min: 1.0e-5, max: 0.1, distribution: log_uniform_values}
  dropout: {min: 0.0, max: 0.5}
  layers: {min: 1, max: 12}
  optimizer: {values: [adam, sgd]}
