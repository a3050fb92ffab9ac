# Asks for more than is known of the data set; the trials' parameters alone show it.
trainer: vit
method: grid
metric: {name: test_accuracy, goal: maximize}
parameters:
  dataset:
    values: [cifar10]
  classes:
    value: 5
  train_images:
    value: 100000
  test_images:
    values: [20000]
