"""The Vision Transformer of the trainer vit. `p` holds the trainer's hyperparameters."""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from . import layout


def tokens(p: dict[str, Any]) -> int:
    """Tokens of an image: its patches and the class token."""
    return int(p["image_size"] // p["patch_size"]) ** 2 + 1


class Attention(nn.Module):
    """Multi-head self-attention with packed queries, keys and values; queries of the first tokens only."""

    def __init__(self, dim: int, heads: int, fused: bool) -> None:
        super().__init__()
        self.heads, self.fused = heads, fused
        self.qkv = nn.Linear(dim, 3 * dim)

    def forward(self, x: Tensor, queries: int) -> Tensor:
        batch, tokens, dim = x.shape
        if queries == tokens:
            q, k, v = self.split(self.qkv(x), 3)
        else:
            weight, bias = self.qkv.weight, self.qkv.bias
            (q,) = self.split(F.linear(x[:, :queries], weight[:dim], bias[:dim]), 1)
            k, v = self.split(F.linear(x, weight[dim:], bias[dim:]), 2)
        if self.fused:
            out = F.scaled_dot_product_attention(q, k, v)
        else:
            scale = (dim // self.heads) ** -0.5
            out = ((q * scale) @ k.transpose(-2, -1)).softmax(-1) @ v
        return out.transpose(1, 2).reshape(batch, queries, dim)

    def split(self, x: Tensor, n: int) -> Tensor:
        """Divides rows of n packed vectors among them and the heads: (n, batch, heads, tokens, dim of a head)."""
        batch, tokens, width = x.shape
        return x.view(batch, tokens, n, self.heads, width // n // self.heads).permute(2, 0, 3, 1, 4)


class EncoderLayer(nn.Module):
    """x + attention(norm(x)), and to that its MLP likewise, for the first queries tokens."""

    def __init__(self, dim: int, heads: int, mlp: int, dropout: float, fused: bool) -> None:
        super().__init__()
        self.norm1, self.norm2 = nn.LayerNorm(dim), nn.LayerNorm(dim)
        self.attention = Attention(dim, heads, fused)
        self.projection = nn.Linear(dim, dim)
        self.mlp1, self.mlp2 = nn.Linear(dim, mlp), nn.Linear(mlp, dim)
        self.dropout = nn.Dropout(dropout)

    def forward(self, x: Tensor, queries: int) -> Tensor:
        h = self.attention(self.norm1(x), queries)
        x = x[:, :queries] + self.dropout(self.projection(h))
        h = self.dropout(F.gelu(self.mlp1(self.norm2(x))))
        return x + self.dropout(self.mlp2(h))


class ViT(nn.Module):
    """Dosovitskiy et al. 2021, equations 1 to 4.

    The loss is a function of the class token alone. So the last layer computes no other
    token but its key and value, as in swath, unless all_tokens asks for the equations as
    they are written. Loss and gradients are the same.
    """

    def __init__(self, p: dict[str, Any], fused: bool, all_tokens: bool) -> None:
        super().__init__()
        self.all_tokens = all_tokens
        self.patch = p["patch_size"]
        dim = p["embed_dim"]
        self.embed = nn.Linear(p["channels"] * self.patch**2, dim)
        self.class_token = nn.Parameter(torch.randn(1, 1, dim) * 0.02)
        self.position = nn.Parameter(torch.randn(1, tokens(p), dim) * 0.02)
        self.dropout = nn.Dropout(p["dropout"])
        self.layers = nn.ModuleList(
            EncoderLayer(dim, p["heads"], p["mlp_dim"], p["dropout"], fused) for _ in range(p["encoder_layers"])
        )
        self.norm = nn.LayerNorm(dim)
        self.head = nn.Linear(dim, p["classes"])

    def forward(self, images: Tensor) -> Tensor:
        batch, channels, height, width = images.shape
        q = self.patch
        # Patches in rows from left to right and top to bottom, each as channel, row, column.
        x = images.view(batch, channels, height // q, q, width // q, q).permute(0, 2, 4, 1, 3, 5)
        x = self.embed(x.reshape(batch, -1, channels * q * q))
        x = torch.cat([self.class_token.expand(batch, -1, -1), x], 1) + self.position
        x = self.dropout(x)
        for i, layer in enumerate(self.layers, 1):
            x = layer(x, x.shape[1] if i < len(self.layers) or self.all_tokens else 1)
        return self.head(self.norm(x[:, 0]))

    def swath_weights(self) -> layout.NamedTensors:
        yield from layout.linear("embed", self.embed)
        yield "embed.class", self.class_token, torch.flatten
        yield "embed.position", self.position, lambda t: t[0]
        for i, layer in enumerate(self.layers, 1):
            yield from layout.norm(f"encoder.{i}.norm1", layer.norm1)
            yield from layout.linear(f"encoder.{i}.qkv", layer.attention.qkv)
            yield from layout.linear(f"encoder.{i}.projection", layer.projection)
            yield from layout.norm(f"encoder.{i}.norm2", layer.norm2)
            yield from layout.linear(f"encoder.{i}.mlp1", layer.mlp1)
            yield from layout.linear(f"encoder.{i}.mlp2", layer.mlp2)
        yield from layout.norm("norm", self.norm)
        yield from layout.linear("head", self.head)
