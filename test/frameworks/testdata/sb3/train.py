"""Train PPO on CartPole with Stable-Baselines3, and save as its documentation does. The script has no code for swath."""

import argparse
import os

from stable_baselines3 import PPO
from stable_baselines3.common.callbacks import CheckpointCallback
from stable_baselines3.common.env_util import make_vec_env

ROLLOUT = 256

parser = argparse.ArgumentParser()
parser.add_argument("--learning_rate", type=float, default=3e-4)
parser.add_argument("--total_timesteps", type=int, default=8 * ROLLOUT)
parser.add_argument("--output_dir", default="out")
parser.add_argument("--resume_from")
args = parser.parse_args()

env = make_vec_env("CartPole-v1", seed=0, monitor_dir=args.output_dir)  # it appends to 0.monitor.csv after every episode
if args.resume_from:
    model = PPO.load(args.resume_from, env)
else:
    model = PPO("MlpPolicy", env, args.learning_rate, n_steps=ROLLOUT, n_epochs=2, seed=0, verbose=1)
saver = CheckpointCallback(ROLLOUT, args.output_dir)
model.learn(args.total_timesteps - model.num_timesteps, saver, reset_num_timesteps=not args.resume_from)
model.save(os.path.join(args.output_dir, "final"))
