import warnings

import pytest

COUNTS = """
CREATE STREAM clicks (page STRING) WITH (KAFKA_TOPIC = 'clicks', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
CREATE TABLE views AS SELECT page, COUNT(*) AS n FROM clicks GROUP BY page;
"""


@pytest.fixture(scope="module")
def vitrine_reset_sql(vitrine_cluster):
    vitrine_cluster.request("POST", "/services/ksql/ksql", {"ksql": COUNTS})
    yield True
    vitrine_cluster.reset()


@pytest.mark.parametrize("_round", [1, 2])
def test_each_test_counts_from_zero(vitrine_cleared, _round):
    vitrine_cleared.request("POST", "/v1/topics/clicks/values", {"page": "home"})
    assert [record.value for record in vitrine_cleared.records("VIEWS", count=1)] == [{"N": 1}]


def test_a_clear_without_the_option_names_the_query(vitrine_cleared):
    with warnings.catch_warnings(record=True) as shown:
        vitrine_cleared.clear()
    assert any("query CTAS_VIEWS" in str(warning.message) for warning in shown)
