# Trial 1 continues from the model of trial 0. swath then adds that file to the outputs, and trains trial 1 again.
name: separated
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [2, 3, 1]}
command:
  - sh
  - -c
  - |
    loss=0.5$x
    if [ -e model.pt ]; then echo "loaded the $(cat model.pt)"; loss=0.1$x; else echo "found no model"; fi
    echo "model of x $x" > model.pt
    echo "loss=$loss"
