# The script defines its own parameter, which needs a trial record of version 8.
name: suggested
method: random
define_by_run: true
run_cap: 2
metric: {name: loss, goal: minimize}
command:
  - sh
  - -c
  - |
    echo '{"suggest": {"name": "width", "value": 8, "choices": [8]}}' >> "$SWATH_REPORT"
    echo loss=0.5
