method: grid
trainer: vit
metric: {name: test_accuracy_layer_3, goal: maximize}
parameters:
  dataset: {value: shapes}
  encoder_layers: {values: [2, 4]}
  probe_layers: {expr: encoder_layers < 3}
