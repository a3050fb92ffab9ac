workdir: [a, b]
