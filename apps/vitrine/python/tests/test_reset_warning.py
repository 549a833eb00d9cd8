import warnings

from confluent_kafka import Consumer


def test_a_reset_under_a_consumer_points_to_clear_even_if_warnings_are_errors(vitrine):
    vitrine.request("POST", "/v1/topics/orders/values", "a")
    consumer = Consumer(vitrine.client_config | {"group.id": "depot", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    assert consumer.poll(60).error() is None
    with warnings.catch_warnings(record=True) as shown:
        warnings.simplefilter("error")
        vitrine.reset()
    consumer.close()
    assert any("(depot)" in str(warning.message) and "clear()" in str(warning.message) for warning in shown)
