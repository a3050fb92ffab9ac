# no name: the file's is taken
method: grid
program: train.py
parameters:
  lr: {values: [0.1, 1e-5]}
  flag: {values: [true, false]}
  text: {value: "two words"}
