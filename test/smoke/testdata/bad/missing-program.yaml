method: grid
program: nosuch.py
parameters: {a: {value: 1}}
