# The folder is there, and has no images.
trainer: dcgan
method: grid
metric: {name: swd, goal: minimize}
parameters:
  dataset:
    value: ./testdata/bad
