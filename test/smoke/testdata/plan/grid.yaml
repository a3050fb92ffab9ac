name: patch-size
method: grid
trainer: vit
metric: {name: test_accuracy, goal: maximize}
parameters:
  dataset: {value: shapes}
  patch_size: {values: [4, 8]}
  heads: {values: [3, 5, 8]}
  embed_dim: {expr: patch_size * patch_size * 3 * 5}
constraints: [embed_dim % heads == 0, not (patch_size == 8 && heads == 5)]
