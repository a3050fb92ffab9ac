# A realistic search for the tests of tables, figures and advice. It is deterministic on one slot:
#
#   swath run sweep.yaml --slots 1
#   swath extend finetune/best finetune/11 ensemble_size=2 --fresh --slots 1
#
# - learning_rate decides the result, and its optimum, 0.003, is above its range.
# - sgd_momentum is conditional.
# - Six trials have batch_size=128 and hidden_size=512, and fail. So both commands exit with 1.
# - The extension sets an option that the search lacks. With it, the best trial violates the constraint.
name: finetune
method: bayes
seed: 2
run_cap: 40
metric: {name: val_acc, goal: maximize}
program: train.py
command: [python3, "${program}", "${args}"]
parameters:
  attention_dropout: {min: 0.0, max: 0.3}
  batch_size: {values: [32, 128]}
  hidden_size: {values: [128, 256, 512]}
  learning_rate: {min: 1.0e-5, max: 1.0e-3, distribution: log_uniform_values}
  optimizer: {values: [adamw, sgd]}
  sgd_momentum: {min: 0.5, max: 0.99, when: optimizer == "sgd"}
  weight_decay: {min: 1.0e-4, max: 1.0e-1, distribution: log_uniform_values}
constraints:
  - metrics.latency_ms <= 20
