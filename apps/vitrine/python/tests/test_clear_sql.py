import pytest

COUNTS = """
CREATE STREAM clicks (page STRING) WITH (KAFKA_TOPIC = 'clicks', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
CREATE TABLE views AS SELECT page, COUNT(*) AS n FROM clicks GROUP BY page;
"""


@pytest.fixture(scope="module", autouse=True)
def counts(vitrine_cluster):
    vitrine_cluster.request("POST", "/services/ksql/ksql", {"ksql": COUNTS})
    yield
    vitrine_cluster.reset()


@pytest.mark.parametrize("_round", [1, 2])
def test_each_test_counts_from_zero(vitrine_cleared, _round):
    vitrine_cleared.request("POST", "/v1/topics/clicks/values", {"page": "home"})
    assert [record.value for record in vitrine_cleared.records("VIEWS", count=1)] == [{"N": 1}]
