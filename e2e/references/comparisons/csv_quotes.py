"""Prints seeded CSV texts with quotes in every position, each with its separator and the rows that csv reads."""
import csv
import io
import json
import random
import sys

rng = random.Random(int(sys.argv[1]))
BARE = ["a", "é", " x", '"', '""', '"""']
QUOTED = ["a", " ", '""', ",", ", ", ";", "\t", "|", "\n", "\r\n"]


def cell(letter):
    """The letter makes names distinct and rows non-empty."""
    if rng.random() < 0.6:
        return letter + "".join(rng.choices(BARE, k=rng.randrange(4)))
    before, after = ("".join(rng.choices(QUOTED, k=rng.randrange(3))) for _ in range(2))
    return f'"{before}{letter}{after}"'


cases = []
for _ in range(int(sys.argv[2])):
    separator, line_break, letters = rng.choice(",;\t|"), rng.choice(["\n", "\r\n", "\r"]), "KLMN"[: rng.randint(2, 4)]
    lines = [separator.join(map(cell, letters)) for _ in range(rng.randint(2, 4))]
    text = line_break.join(lines) + rng.choice(["", line_break])
    rows = list(csv.reader(io.StringIO(text, newline=""), delimiter=separator))
    cases.append({"text": text, "separator": separator, "rows": rows})
json.dump(cases, sys.stdout)
