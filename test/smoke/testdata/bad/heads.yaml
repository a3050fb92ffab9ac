method: grid
trainer: vit
parameters:
  dataset: {value: shapes}
  patch_size: {value: 4}
  heads: {values: [4, 7, 11]}
