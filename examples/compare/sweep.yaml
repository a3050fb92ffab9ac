# Which optimizer is best when each has its own learning rate?
#
#   swath run examples/compare/sweep.yaml
name: optimizers
method: random
run_cap: 36
settle: {max_seeds: 4}
metric: {name: accuracy, goal: maximize}
program: train.sh
command: [sh, "${program}", "${optimizer}", "${lr}", "${seed}"]
parameters:
  optimizer: {values: [adam, lion, sgd], role: compare}
  lr: {min: 1.0e-5, max: 1.0e-1, distribution: log_uniform_values}
  seed: {value: 0}
