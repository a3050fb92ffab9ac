"""Prints a Parquet file as pyarrow reads it: the types of the columns, and the rows."""

import json
import sys

import pyarrow.parquet

table = pyarrow.parquet.read_table(sys.argv[1])
rows = [{k: "NaN" if v != v else v for k, v in row.items()} for row in table.to_pylist()]  # JSON has no NaN
json.dump({"types": {f.name: str(f.type) for f in table.schema}, "rows": rows}, sys.stdout, default=str)
