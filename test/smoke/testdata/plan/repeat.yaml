name: seeds
method: grid
command: [python3, train.py, "${args_no_boolean_flags}", "${args_json_file}"]
repeat: 2
seed: 100
parameters:
  lr: {values: [0.1, 0.2]}
  fast: {value: true}
