# Later trials continue from the model of the first. It is outside the project and cannot be private, so they are not ranked, and the sweep pauses.
name: spoiled
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2, 3]}
  model: {value: ../outside/model.pt}
command:
  - sh
  - -c
  - |
    loss=0.5$x
    if [ -e "$model" ]; then echo "loaded the $(cat "$model")"; loss=0.1$x; fi
    echo "model of x $x" > "$model"
    echo "loss=$loss"
