lease: 5
