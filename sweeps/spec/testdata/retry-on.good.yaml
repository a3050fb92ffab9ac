method: grid
program: train.py
retries: 0
retry_on: [CUDA error, oom]
parameters: {lr: {values: [0.1, 0.2]}}
