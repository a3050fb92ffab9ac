slot: 2
