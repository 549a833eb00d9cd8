"""A temporary Kafka-compatible cluster for tests."""

from ._api import VitrineError
from ._cluster import Cluster
from ._fault import Fault
from ._records import Record

__all__ = ["Cluster", "Fault", "Record", "VitrineError"]
