name: long
method: grid
command: [x]
parameters:
  learning_rate: {values: [0.00001, 0.00002, 0.00003, 0.00004, 0.00005, 0.00006, 0.00007, 0.00008, 0.00009, 0.0001, 0.0002, 0.0003, 0.0004]}
  depth: {values: [1, 2]}
