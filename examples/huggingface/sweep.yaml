# A sweep of a script for the Hugging Face Trainer, with early stopping. Interrupted trials resume.
#
#   swath run examples/huggingface/sweep.yaml
#   swath checkpoints get huggingface/best --out model
name: huggingface
program: train.py
warm: true # import PyTorch and transformers once, not in every trial
method: grid
metric: {name: eval_loss, goal: minimize}
early_terminate: {type: median, min_iter: 3, min_trials: 2}
parameters:
  learning_rate: {values: [5e-4, 1e-3, 1e-5]}
  num_train_epochs: {value: 6}
  per_device_train_batch_size: {value: 16}
  eval_strategy: {value: epoch} # early stopping needs a value per epoch
  save_strategy: {value: epoch}
  save_total_limit: {value: 2}
  load_best_model_at_end: {value: true} # otherwise, save_total_limit may delete the best epoch
  output_dir: {value: "${checkpoints}"}
  resume_from_checkpoint: {value: "${resume:checkpoint-*}"}
