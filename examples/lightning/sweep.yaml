# A sweep of a Lightning script, with early stopping. Interrupted trials resume.
#
#   swath run examples/lightning/sweep.yaml
#   swath checkpoints get lightning/best --out model
name: lightning
program: train.py
method: grid
metric: {name: val_loss, goal: minimize}
early_terminate: {type: median, min_iter: 3, min_trials: 2}
parameters:
  lr: {values: [3e-3, 1e-2, 1e-4]}
  max_epochs: {value: 6}
  output_dir: {value: "${checkpoints}"}
  ckpt_path: {value: "${resume:last.ckpt}"}
