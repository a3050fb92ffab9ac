# Half of the batches are more than the training images, and dcgan cannot do without a full one.
trainer: dcgan
method: grid
metric: {name: swd, goal: minimize}
parameters:
  dataset:
    value: cifar10
  image_class:
    values: [dog, cat]
  train_images:
    value: 100
  batch_size:
    values: [64, 128]
