method: 3
trainer: [vit]
metric: accuracy
parameters:
  heads: 4
  patch_size: {values: 8}
  depth: {min: low, max: 3}
run_cap: many
repeat: 1.5
timeout: soon
retries: -1
command: python train.py
constraints: heads
