"""Validates values with jsonschema, the library behind Confluent's Python serializer. One case a line, in and out."""

import decimal
import json
import sys

import jsonschema
from jsonschema import validators
from referencing import Registry
from referencing.jsonschema import specification_with

# Numbers are compared as decimals, not as floats.
decimal.getcontext().prec = 2000


def load(text):
    return json.loads(text, parse_float=decimal.Decimal)


def is_integer(_checker, value):
    return type(value) is int or (isinstance(value, decimal.Decimal) and value == value.to_integral_value())


def validator_of(uri):
    stock = validators.validator_for({"$schema": uri})
    # The deliberate differences: `const` applies in draft 4, `dependencies` after draft 7, and 1.0 is an integer in
    # draft 4 as in all later ones.
    keywords = {name: jsonschema.Draft7Validator.VALIDATORS[name] for name in ("const", "dependencies")}
    return validators.extend(stock, keywords, type_checker=stock.TYPE_CHECKER.redefine("integer", is_integer))


classes = {}
for line in sys.stdin:
    case = json.loads(line)
    schema = load(case["schema"])
    # With `$schema` left in, `"$ref": "#"` would switch back to the stock validator.
    uri = schema.pop("$schema")
    if uri not in classes:
        classes[uri] = validator_of(uri)
    resources = [(one["name"], specification_with(uri).create_resource(load(one["text"]))) for one in case["references"]]
    validator = classes[uri](schema, registry=Registry().with_resources(resources))

    def verdict(text):
        try:
            return validator.is_valid(load(text))
        except Exception as error:
            return f"{type(error).__name__}: {error}"[:200]

    print(json.dumps([verdict(text) for text in case["values"]]))
