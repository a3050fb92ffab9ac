method: grid
command: python train.py | tee log
parameters: {lr: {values: [0.1]}}
