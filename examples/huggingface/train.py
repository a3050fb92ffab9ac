#!/usr/bin/env python3
"""Train a tiny BERT with the Hugging Face Trainer. It downloads nothing, and runs in seconds on a CPU.

The task is to tell whether a random sequence has more high tokens than low ones. The script takes
all options of TrainingArguments, and has no code for swath.

    pip install torch transformers accelerate
    python3 train.py --output_dir out --eval_strategy epoch --save_strategy epoch
"""

import torch
from torch.utils.data import StackDataset
from transformers import (
    BertConfig,
    BertForSequenceClassification,
    HfArgumentParser,
    Trainer,
    TrainingArguments,
    set_seed,
)

VOCABULARY = 32
LENGTH = 9


def make_dataset(size: int, seed: int) -> StackDataset:
    tokens = torch.randint(VOCABULARY, (size, LENGTH), generator=torch.Generator().manual_seed(seed))
    labels = ((tokens >= VOCABULARY // 2).sum(1) > LENGTH // 2).long()
    return StackDataset(input_ids=tokens, labels=labels)


def main() -> None:
    (args,) = HfArgumentParser(TrainingArguments).parse_args_into_dataclasses()
    set_seed(args.seed)
    config = BertConfig(
        vocab_size=VOCABULARY,
        hidden_size=32,
        num_hidden_layers=1,
        num_attention_heads=2,
        intermediate_size=64,
        max_position_embeddings=LENGTH,
        pad_token_id=None,
    )
    trainer = Trainer(
        model=BertForSequenceClassification(config),
        args=args,
        train_dataset=make_dataset(512, seed=1),
        eval_dataset=make_dataset(256, seed=2),
    )
    trainer.train(resume_from_checkpoint=args.resume_from_checkpoint)
    trainer.save_model()


if __name__ == "__main__":
    main()
