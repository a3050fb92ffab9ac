"""A training step of the Vision Transformer of swath's trainer vit, in PyTorch.

The same model (pre-norm encoder layers, exact GELU, learned positions, class token,
dropout at the same places), the same optimizer, the same parameters with the same
defaults. parity_vit.py proves that it is the same: both use the ViT in examples/builtin/models.
"""

import torch
import torch.nn.functional as F

import common
from models.vit import ViT, tokens

# Parameters of the trainer that change the work of a step.
DEFAULTS = {
    "image_size": 32, "channels": 3, "classes": 10, "patch_size": 4, "embed_dim": 0, "heads": 12,
    "encoder_layers": 4, "mlp_dim": 1024, "dropout": 0.1, "learning_rate": 1e-4, "batch_size": 100,
}


def complete(p):
    """Fills in the embedding's default."""
    if p["embed_dim"] == 0:
        p["embed_dim"] = p["patch_size"] ** 2 * p["channels"] * 5
    return p


def build(p: dict) -> ViT:
    """The model with fused attention, which does the same work as swath's."""
    return ViT(complete(p), fused=True, all_tokens=False)


def flops(p, all_tokens):
    """Operations of a step, counted as swath counts them: matrix products only, no gradient of the images."""
    b, t, e, m = p["batch_size"], tokens(p), p["embed_dim"], p["mlp_dim"]
    kv, rest = b * t * 2 * e * e, b * t * (2 * e * e + 2 * e * m) + 2 * b * t * t * e
    products = p["encoder_layers"] * (kv + rest)
    if not all_tokens:
        products -= rest * (t - 1) / t
    pixels = p["patch_size"] ** 2 * p["channels"]
    return 2 * (3 * products + 3 * b * e * p["classes"]) + 4 * b * (t - 1) * pixels * e


def options(parser):
    parser.add_argument("--attention", choices=["auto", "manual", "fused"], default="auto",
                        help="fused: F.scaled_dot_product_attention; auto: that where PyTorch has it")
    parser.add_argument("--all-tokens", action="store_true", help="compute the last layer for every token")
    parser.add_argument("--compile", action="store_true", help="use torch.compile (needs a C++ compiler)")


def main():
    args, p = common.parse(__doc__, DEFAULTS, options)
    complete(p)
    fused = args.attention == "fused" or args.attention == "auto" and hasattr(F, "scaled_dot_product_attention")
    model = ViT(p, fused, args.all_tokens).train()
    common.cast(model, p["precision"])
    optimizer = common.adam(model.parameters(), lr=p["learning_rate"])
    run = torch.compile(model) if args.compile else model
    images = torch.randn(p["batch_size"], p["channels"], p["image_size"], p["image_size"])
    labels = torch.randint(p["classes"], (p["batch_size"],))

    def step():
        optimizer.zero_grad(set_to_none=True)
        loss = F.cross_entropy(run(images), labels)
        loss.backward()
        optimizer.step()
        return loss.item()

    common.measure("vit", args, step, flops(p, args.all_tokens))


if __name__ == "__main__":
    main()
