"""The models of swath's built-in trainers, in PyTorch. The benchmarks and parity tests in bench/torch use them too."""
