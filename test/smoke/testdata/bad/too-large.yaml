method: grid
trainer: vit
metric: {name: test_accuracy, goal: maximize}
parameters:
  dataset: {value: shapes}
  image_size: {value: 256}
  patch_size: {values: [16, 256]}
  heads: {value: 4}
