name: sb3
program: train.py
method: grid
metric: {name: rollout/ep_rew_mean, goal: maximize}
parameters:
  learning_rate: {values: [1e-3]}
  total_timesteps: {value: 2048}
  output_dir: {value: "${checkpoints}"}
  resume_from: {value: "${resume:rl_model_*_steps.zip}"}
