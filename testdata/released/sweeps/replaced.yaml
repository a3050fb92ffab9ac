# home.sh reruns the trial, which keeps the first model and plot under replaced/1/. The script reports its checkpoint together with the
# value, and that pairing needs a record of version 11.
name: replaced
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {value: 1}
checkpoints: {keep_best: 1}
command:
  - sh
  - -c
  - |
    echo "model of attempt $SWATH_ATTEMPT" > "$SWATH_CHECKPOINT_DIR/state"
    echo "plot of attempt $SWATH_ATTEMPT" > "$SWATH_ARTIFACT_DIR/plot"
    echo "{\"step\": 1, \"metrics\": {\"loss\": 0.$((9 - SWATH_ATTEMPT))}}" >> "$SWATH_REPORT"
    echo '{"checkpoint": "state", "step": 1}' >> "$SWATH_REPORT"
